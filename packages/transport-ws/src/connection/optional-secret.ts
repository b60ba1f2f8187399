import type { NodeId } from '@seaworthy/core';

/** The key of the handshake between nodes that have no secret. */
export const NO_SECRET: Uint8Array = new Uint8Array(0);

/**
 * Decides which nodes may still connect without the secret, while a running cluster gains one. A node that has proved
 * the secret once must always prove it, so that nobody else can use its id.
 */
export class OptionalSecret {
  /** Whether a node without the secret gets an answer to this question. */
  readonly mayAsk: (question: unknown) => boolean;
  readonly #holders = new Set<NodeId>();

  constructor(mayAsk: (question: unknown) => boolean) {
    this.mayAsk = mayAsk;
  }

  excuses(node: NodeId): boolean {
    return !this.#holders.has(node);
  }

  onProved(node: NodeId): void {
    this.#holders.add(node);
  }
}
