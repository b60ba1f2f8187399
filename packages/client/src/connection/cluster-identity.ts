import { SeaworthyError } from '../errors.ts';
import type { Endpoint } from '../system/endpoint.ts';
import type { Welcome } from '../wire/index.ts';

/** Another cluster must answer for so long, and the client's own not at all, before the client goes on with it. */
const CONFIRM_MS = 1_000;
/** A cluster whose servers were silent for so long is given up for any other of its name. */
const ABANDON_AFTER_MS = 30_000;

/** `isSuccessor`: the other cluster was restored or recovered later, so that no revision or id of the old one means anything there. */
export type OnClusterChange = (endpoint: Endpoint, welcome: Welcome, isSuccessor: boolean) => void;

/** A cluster that answers in the place of the client's own. */
interface Candidate {
  readonly identity: string;
  readonly firstSeenAt: number;
  readonly endpoints: Set<Endpoint>;
}

/**
 * Which cluster a client works with. Another one of the same name is either its replacement, or a mistake: a wrong endpoint, or a
 * wiped node that runs alone. The client changes over only when its own cluster has stopped answering, and the other one was
 * restored or recovered later, answers at every endpoint, or has been the only one for long.
 */
export class ClusterIdentity {
  /** Whether the connection for writes stands. The client does not change over as long as it does. */
  isConnected = false;
  readonly #endpoints: readonly Endpoint[];
  readonly #onChange: OnClusterChange;
  readonly #former = new Set<string>();
  #name: string | undefined;
  #identity: string | undefined;
  #floor = 0;
  #lastSeenAt = -Infinity;
  #candidate: Candidate | undefined;
  #mismatch: SeaworthyError | undefined;

  constructor(endpoints: readonly Endpoint[], onChange: OnClusterChange) {
    this.#endpoints = endpoints;
    this.#onChange = onChange;
  }

  /** Set while only servers of another cluster answer. */
  get mismatch(): SeaworthyError | undefined {
    return this.#mismatch;
  }

  /** Whether a server belongs to the client's cluster, as far as it tells. */
  includes({ cluster, identity, floor = 0 }: Welcome): boolean {
    if (this.#name === undefined) return true;
    if (cluster !== this.#name) return false;
    // A cluster that release 0.1.0 began has no identity, and its successor has a floor.
    if (this.#identity === undefined) return floor === 0 || this.#lastSeenAt === -Infinity;
    return identity === undefined || identity === this.#identity;
  }

  /** Whether a server cannot tell its cluster yet, as it still reads its data or waits to join. It may end up in another one. */
  isUndecided({ identity, leader }: Welcome): boolean {
    return identity === undefined && leader === null && (this.#identity ?? '') !== '';
  }

  /** Throws unless the client may work with the server, be it, with `mayChangeOver`, after changing over to its cluster. */
  admit(endpoint: Endpoint, welcome: Welcome, now: number, maySwitch: boolean): void {
    const { cluster, identity, floor = 0, leader } = welcome;
    if (cluster !== (this.#name ??= cluster)) {
      const text = `${endpoint} belongs to cluster ${JSON.stringify(cluster)}, expected ${JSON.stringify(this.#name)}`;
      throw new SeaworthyError('protocol', text);
    }
    if (!this.includes(welcome)) {
      const text = `${endpoint} belongs to a different cluster with the same name, ${JSON.stringify(cluster)}, than the server that answered before`;
      const error = new SeaworthyError('cluster_changed', text);
      if (!maySwitch || this.isConnected) throw error;
      this.#mismatch = error;
      if (!this.#trySwitch(endpoint, welcome, now)) throw error;
    }
    this.#identity = identity ?? this.#identity;
    this.#floor = Math.max(this.#floor, floor);
    if (!this.isUndecided(welcome)) this.markSeen(now);
    // What is left of a cluster that has lost its majority must not keep the client from the recovered one.
    if (leader !== null) this.#confirm();
  }

  /** A server of the client's cluster was there until now. */
  markSeen(now: number): void {
    this.#lastSeenAt = now;
  }

  #confirm(): void {
    this.#candidate = undefined;
    this.#mismatch = undefined;
  }

  /** Says whether it did. */
  #trySwitch(endpoint: Endpoint, welcome: Welcome, now: number): boolean {
    const { identity = '', floor = 0 } = welcome;
    // Back in the cluster that was replaced, revisions and fencing tokens would go back.
    if (this.#former.has(identity) && floor < this.#floor) return false;
    if (this.#candidate?.identity !== identity)
      this.#candidate = { identity, firstSeenAt: now, endpoints: new Set() };
    const { firstSeenAt, endpoints } = this.#candidate;
    endpoints.add(endpoint);
    const isSuccessor = floor > this.#floor;
    const isTheOnlyOne =
      this.#endpoints.every((each) => endpoints.has(each)) || now >= this.#lastSeenAt + ABANDON_AFTER_MS;
    if (!(isSuccessor || isTheOnlyOne) || now < firstSeenAt + CONFIRM_MS) return false;
    if (this.#identity !== undefined) this.#former.add(this.#identity);
    this.#identity = identity;
    this.#floor = floor;
    this.#confirm();
    this.#onChange(endpoint, welcome, isSuccessor);
    return true;
  }
}
