import type { RequestName } from './message.ts';
import { MAX_BACKOFF } from './patience.ts';

interface PendingRead {
  readonly id: number;
  /**
   * The ids of the requests that were sent for this read. All of them were sent after the read began, so the answer to
   * any of them can serve the read.
   */
  readonly requests: number[];
  ticks: number;
  ticksSinceRequest: number;
}

/**
 * The requests that this node, as a follower, has sent to its leader for its own clients. Every request has its own
 * number, even a repeated one, so that no answer can be mistaken for another (cf. stale reads by reused contexts,
 * etcd#20418).
 */
export class Requests {
  readonly #incarnation: number;
  #requests = 0;
  #reads: PendingRead[] = [];
  readonly #proposals = new Map<number, { ticks: number }>();
  /** The id of the newest request that was abandoned since `#backoff` last changed. */
  #givenUp = 0;
  /** The factor by which the time limit is extended for requests to this leader. */
  #backoff = 1;
  /** The time limit without the backoff, as passed to the last call of `tick`. */
  #limitTicks = 0;

  constructor(incarnation: number) {
    this.#incarnation = incarnation;
  }

  /** Whether nothing waits for an answer. */
  get isEmpty(): boolean {
    return this.#reads.length === 0 && this.#proposals.size === 0;
  }

  addRead(id: number): RequestName {
    this.#reads.push({ id, requests: [++this.#requests], ticks: 0, ticksSinceRequest: 0 });
    return this.#name(this.#requests);
  }

  /** Removes the read for which this request was sent, and returns the read's id. */
  takeRead({ incarnation, id }: RequestName): number | undefined {
    if (incarnation !== this.#incarnation) return undefined;
    this.#noteAnswer(id);
    const position = this.#reads.findIndex(({ requests }) => requests.includes(id));
    const [read] = position === -1 ? [] : this.#reads.splice(position, 1);
    this.#noteWait(read);
    return read?.id;
  }

  addProposal(): RequestName {
    const id = ++this.#requests;
    this.#proposals.set(id, { ticks: 0 });
    return this.#name(id);
  }

  /** Removes the proposal for which this request was sent, and returns whether it was still waiting. */
  takeProposal({ incarnation, id }: RequestName): boolean {
    if (incarnation !== this.#incarnation) return false;
    this.#noteAnswer(id);
    this.#noteWait(this.#proposals.get(id));
    return this.#proposals.delete(id);
  }

  /**
   * An answer to an abandoned request shows that the request was not lost, but that the time limit is too short for the
   * round trip to the leader.
   */
  #noteAnswer(id: number): void {
    if (id > this.#givenUp) return;
    this.#givenUp = 0;
    this.#backoff = Math.min(2 * this.#backoff, MAX_BACKOFF);
  }

  /** A quick answer shows that the delay is over, so the time limit is reduced again. */
  #noteWait(answered: { readonly ticks: number } | undefined): void {
    if (answered === undefined || this.#backoff === 1) return;
    if (answered.ticks < (this.#backoff * this.#limitTicks) / 4) this.#backoff /= 2;
  }

  /** Advances time by one tick. Returns the reads to request again, and the reads and proposals that have timed out. */
  tick(
    repeatTicks: number,
    limitTicks: number,
  ): { readonly repeat: RequestName[]; readonly lostRead: number | null; readonly lostProposals: number[] } {
    const limit = this.#backoff * limitTicks;
    this.#limitTicks = limitTicks;
    const lost = this.#reads.filter((read) => ++read.ticks >= limit);
    this.#reads = this.#reads.slice(lost.length);
    const due = this.#reads.filter((read) => ++read.ticksSinceRequest >= repeatTicks);
    const repeat: RequestName[] = [];
    for (const read of due) {
      read.requests.push(++this.#requests);
      repeat.push(this.#name(this.#requests));
      read.ticksSinceRequest = 0;
    }
    const lostProposals = [...this.#proposals].filter(([, wait]) => ++wait.ticks >= limit).map(([id]) => id);
    for (const id of lostProposals) this.#proposals.delete(id);
    this.#givenUp = Math.max(this.#givenUp, lost.at(-1)?.requests[0] ?? 0, lostProposals.at(-1) ?? 0);
    return {
      repeat,
      lostRead: lost.at(-1)?.id ?? null,
      lostProposals,
    };
  }

  /** Abandons all requests. Returns whether any read was waiting, and which proposals were. */
  clear(): { readonly hadReads: boolean; readonly proposals: number[] } {
    const hadReads = this.#reads.length > 0;
    const proposals = [...this.#proposals.keys()];
    this.#reads = [];
    this.#proposals.clear();
    this.#givenUp = 0;
    this.#backoff = 1;
    return { hadReads, proposals };
  }

  #name(id: number): RequestName {
    return { incarnation: this.#incarnation, id };
  }
}
