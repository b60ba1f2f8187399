import type { Clock, NodeId } from '@seaworthy/core';
import { z } from 'zod';

import { KEPT_DIGESTS } from './digest-table.ts';

const REQUEST = 'digests';
/** The delay before a member that did not answer is asked again. It doubles with each further attempt. */
const FIRST_RETRY_MS = 500;
const LAST_RETRY_MS = 60_000;

const report = z.object({
  member: z.string(),
  /**
   * The identity of the sender's cluster. A node of another cluster may have taken over a member's name and address.
   */
  identity: z.string(),
  digests: z
    .array(z.object({ index: z.int(), version: z.string(), value: z.string() }))
    .max(4 * KEPT_DIGESTS),
  /** How long a digest takes on the sender. */
  costMs: z.number().min(0),
  /** An index that the sender has applied but has no digest for; 0 if there is none. */
  uncovered: z.int(),
});

/** The report that members exchange. Both the request and the response contain one. */
export type DigestReport = z.infer<typeof report>;

/** What the exchange needs of the transport. */
export interface DigestNetwork {
  ask(address: string, question: unknown): Promise<unknown>;
  addressOf(peer: NodeId): string | null;
}

export interface DigestExchangeOptions {
  readonly clock: Clock;
  readonly network: DigestNetwork;
  readonly ownReport: () => DigestReport;
  readonly onReport: (report: DigestReport) => void;
}

interface Peer {
  /** The index of this member's newest digest that the peer has received. */
  given: number;
  isAsked: boolean;
  retryMs: number;
  retryAt: number;
}

export function isDigestRequest(question: unknown): boolean {
  return typeof question === 'object' && question !== null && 'ask' in question && question.ask === REQUEST;
}

/**
 * A push-pull exchange of digests. Whichever of two members finishes a digest later updates both of them, so neither
 * has to poll. A member that runs a release without digests refuses the request, and is treated as if it were down.
 */
export class DigestExchange {
  readonly #options: DigestExchangeOptions;
  readonly #peers = new Map<string, Peer>();

  constructor(options: DigestExchangeOptions) {
    this.#options = options;
  }

  /** Sends this member's digests to each of `others` that lacks the digest at `index`, and forgets former members. */
  spread(others: readonly NodeId[], index: number): void {
    for (const id of this.#peers.keys()) if (!others.includes(id as NodeId)) this.#peers.delete(id);
    for (const id of others) if (this.#peerOf(id).given < index) void this.send(id);
  }

  /** Whether some member has not yet received the digest at `index`. */
  isLacking(index: number): boolean {
    return [...this.#peers.values()].some(({ given }) => given < index);
  }

  /** Exchanges reports with a member, unless a request to it is in progress or has recently failed. */
  async send(id: NodeId): Promise<void> {
    const { clock, network, ownReport } = this.#options;
    const peer = this.#peerOf(id);
    const address = network.addressOf(id);
    if (address === null || peer.isAsked || clock.monotonicNow() < peer.retryAt) return;
    const own = ownReport();
    peer.isAsked = true;
    const answer = await network.ask(address, { ask: REQUEST, ...own }).catch(() => null);
    peer.isAsked = false;
    if (this.#receive(answer, own) === id) return;
    peer.retryAt = clock.monotonicNow() + peer.retryMs;
    peer.retryMs = Math.min(2 * peer.retryMs, LAST_RETRY_MS);
  }

  answer(request: unknown): DigestReport {
    const own = this.#options.ownReport();
    this.#receive(request, own);
    return own;
  }

  /**
   * Processes a report that was received in exchange for `own`. Returns its sender, or null if the report is invalid.
   */
  #receive(value: unknown, own: DigestReport): string | null {
    const { data } = report.safeParse(value);
    if (data === undefined || data.identity !== own.identity || data.member === own.member) return null;
    const given = own.digests.at(-1)?.index ?? 0;
    Object.assign(this.#peerOf(data.member), { given, retryMs: FIRST_RETRY_MS, retryAt: 0 });
    this.#options.onReport(data);
    return data.member;
  }

  #peerOf(id: string): Peer {
    const peer = this.#peers.get(id) ?? { given: 0, isAsked: false, retryMs: FIRST_RETRY_MS, retryAt: 0 };
    this.#peers.set(id, peer);
    return peer;
  }
}
