import { SeaworthyError } from '../errors.ts';
import type { Endpoint } from '../system/endpoint.ts';
import type { Welcome } from '../wire/index.ts';

/**
 * The client switches to another cluster only after that cluster has answered for this long while the client's own
 * cluster has not answered at all.
 */
const CONFIRM_MS = 1_000;
/**
 * After this long without an answer from its cluster, the client accepts any other cluster of the
 * same name.
 */
const ABANDON_AFTER_MS = 30_000;

/**
 * `isSuccessor` is true if the new cluster was restored or recovered later, so that it reuses no revision or id of the
 * old cluster.
 */
export type OnClusterChange = (endpoint: Endpoint, welcome: Welcome, isSuccessor: boolean) => void;

/** A cluster that answers instead of the client's own cluster. */
interface Candidate {
  readonly identity: string;
  readonly firstSeenAt: number;
  readonly endpoints: Set<Endpoint>;
}

/**
 * Keeps a client from writing to the wrong cluster, and from using the sessions, leases and revisions of one cluster in
 * another.
 *
 * Another cluster of the same name is either a replacement or a mistake, such as a wrong endpoint or a wiped node that
 * runs alone. The client switches only when its own cluster has stopped answering. In addition, the other cluster must
 * have been restored or recovered later, or answer at every endpoint, or have been the only one for a long time.
 */
export class ClusterIdentity {
  /** Whether the write channel is connected. The client never switches while it is. */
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

  /** Whether a server belongs to the client's cluster, judging by its welcome. */
  includes({ cluster, identity, floor = 0 }: Welcome): boolean {
    if (this.#name === undefined) return true;
    if (cluster !== this.#name) return false;
    // A cluster whose stored data has no identity never gets one. Its successor is recognized by `floor`, the revision at which
    // it continued after a restore or recovery.
    if (this.#identity === undefined) return floor === 0 || this.#lastSeenAt === -Infinity;
    return identity === undefined || identity === this.#identity;
  }

  /**
   * Whether a server does not know its cluster yet, because it is still loading its data or waiting
   * to join. It may end up in another cluster.
   */
  isUndecided({ identity, leader }: Welcome): boolean {
    return identity === undefined && leader === null && (this.#identity ?? '') !== '';
  }

  /**
   * Throws unless the client may use the server. With `maySwitch`, the client may first switch to
   * the server's cluster.
   */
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
    // Only a server that knows a leader confirms the client's cluster. The surviving nodes of a cluster that lost its
    // majority must not keep the client from switching to the recovered cluster.
    if (leader !== null) this.#confirm();
  }

  /** Records that a server of the client's cluster was reachable until `now`. */
  markSeen(now: number): void {
    this.#lastSeenAt = now;
  }

  #confirm(): void {
    this.#candidate = undefined;
    this.#mismatch = undefined;
  }

  /** Returns whether the client switched. */
  #trySwitch(endpoint: Endpoint, welcome: Welcome, now: number): boolean {
    const { identity = '', floor = 0 } = welcome;
    // Returning to a replaced cluster would make revisions and fencing tokens go backwards.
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
