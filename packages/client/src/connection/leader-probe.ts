import type { Endpoint } from '../system/endpoint.ts';
import type { Welcome } from '../wire/index.ts';
import { namedEndpoint, type LeaderFinderOptions } from './leader-finder.ts';
import { Link, type LinkOwner } from './link.ts';

const FIRST_WAIT_MS = 1000;
const MAX_WAIT_MS = 60_000;

/**
 * Probes for a direct connection to the leader, with exponential backoff, while a follower forwards
 * the client's requests. Only a successful request triggers a probe, so an idle client stays idle.
 */
export class LeaderProbe implements LinkOwner {
  readonly #options: LeaderFinderOptions;
  readonly #onFound: (link: Link) => void;
  /** The latest welcome that named a leader. */
  #lastHint: Welcome | undefined;
  #attempt: Link | undefined;
  #waitMs = 0;
  #nextAt = 0;
  #cursor = 0;

  /** `onFound` receives a link to the leader and must set its owner. */
  constructor(options: LeaderFinderOptions, onFound: (link: Link) => void) {
    this.#options = options;
    this.#onFound = onFound;
  }

  /** Starts probing; `welcome` comes from the follower that forwards from now on. */
  begin(welcome: Welcome): void {
    this.stop();
    this.#lastHint = welcome;
    this.#waitMs = FIRST_WAIT_MS;
    this.#nextAt = this.#options.ports.clock.monotonicNow() + FIRST_WAIT_MS;
  }

  stop(): void {
    this.#attempt?.destroy();
    this.#attempt = undefined;
    this.#lastHint = undefined;
  }

  /** Called after a successful request; probes if one is due. */
  poll(): void {
    const { attemptTimeoutMs, ports } = this.#options;
    const now = ports.clock.monotonicNow();
    if (this.#lastHint === undefined || this.#attempt !== undefined || now < this.#nextAt) return;
    this.#waitMs = Math.min(MAX_WAIT_MS, this.#waitMs * 2);
    this.#nextAt = now + this.#waitMs;
    const candidates = this.#candidates(this.#lastHint);
    const candidate = candidates[this.#cursor++ % candidates.length];
    if (candidate !== undefined) this.#attempt = new Link(candidate, this, ports, attemptTimeoutMs);
  }

  onWelcome(link: Link, welcome: Welcome): void {
    this.#attempt = undefined;
    const { book, ports } = this.#options;
    if (!book.cluster.includes(welcome)) {
      link.close();
      return;
    }
    book.learn(link.endpoint, welcome, ports.clock.monotonicNow());
    if (welcome.leader === welcome.node) {
      this.#onFound(link);
      return;
    }
    link.close();
    if (welcome.leader !== null) this.#lastHint = welcome;
  }

  /**
   * Whether to keep waiting for a slow handshake. The first probes give up quickly, so that a dead address does not
   * delay the next candidate.
   */
  onOverdue(): boolean {
    return this.#waitMs > MAX_WAIT_MS / 4;
  }

  onReply(): void {
    throw new Error('a link that is not in use yet got a reply');
  }

  onWritable(): void {
    throw new Error('a link that is not in use yet was full');
  }

  onClose(): void {
    this.#attempt = undefined;
  }

  /** The endpoints at which the leader may be. */
  #candidates({ leader, leaderUrl }: Welcome): Endpoint[] {
    const { book, endpoints } = this.#options;
    const known = leader === null ? undefined : book.endpointOf(leader);
    const unidentified = endpoints.filter((endpoint) => book.nodeAt(endpoint) === undefined);
    const candidates = [known, namedEndpoint(leaderUrl, this.#options), ...unidentified];
    return [...new Set(candidates.filter((candidate) => candidate !== undefined))];
  }
}
