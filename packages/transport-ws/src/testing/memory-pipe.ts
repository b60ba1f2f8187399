import type { NodeId } from '@seaworthy/core';

import { refuseFrame } from '../connection/connection.ts';
import type { Pipe } from '../connection/pipe.ts';
import { TransportError } from '../errors.ts';
import type { MemoryLink } from './memory-link.ts';

/** One end of a pipe between two nodes of one process. */
export class MemoryPipe implements Pipe {
  onFrame: (frame: Uint8Array) => void = refuseFrame;
  readonly ended: Promise<TransportError>;
  readonly #owner: NodeId;
  readonly #link: MemoryLink;
  #otherEnd: MemoryPipe | null = null;
  #reason: TransportError | null = null;
  #severed = false;
  readonly #end = Promise.withResolvers<TransportError>();

  private constructor(owner: NodeId, link: MemoryLink) {
    this.#owner = owner;
    this.#link = link;
    this.ended = this.#end.promise;
  }

  /** Both ends of a new pipe; `there` and `back` carry its frames. */
  static pair(
    from: NodeId,
    to: NodeId,
    there: MemoryLink,
    back: MemoryLink,
  ): readonly [MemoryPipe, MemoryPipe] {
    const near = new MemoryPipe(from, there);
    const far = new MemoryPipe(to, back);
    near.#otherEnd = far;
    far.#otherEnd = near;
    return [near, far];
  }

  get open(): boolean {
    return this.#reason === null;
  }

  send(frame: Uint8Array): void {
    if (this.#reason !== null) return;
    // The receiver gets its own copy of the frame, as it would over a real network.
    const copy = new Uint8Array(frame);
    this.#carry((other) => other.#receive(copy));
  }

  fail(reason: TransportError): void {
    if (this.#reason !== null) return;
    this.#finish(reason);
    const told = new TransportError(reason.code, `${this.#owner} closed the connection: ${reason.message}`);
    this.#carry((other) => other.#finish(told));
  }

  /** Stops all delivery in both directions, without notifying either end. */
  sever(): void {
    this.#severed = true;
    if (this.#otherEnd !== null) this.#otherEnd.#severed = true;
  }

  /** Closes only this end, as a node does when it notices that the other side is silent. */
  giveUp(reason: TransportError): void {
    this.#finish(reason);
  }

  #carry(deliver: (other: MemoryPipe) => void): void {
    this.#link.carryStream(() => {
      if (this.#otherEnd !== null && !this.#severed) deliver(this.#otherEnd);
    });
  }

  #receive(frame: Uint8Array): void {
    if (this.#reason !== null) return;
    try {
      this.onFrame(frame);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.fail(error);
    }
  }

  #finish(reason: TransportError): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    this.#end.resolve(reason);
  }
}
