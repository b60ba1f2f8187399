import type { LivenessCheck } from './liveness-check.ts';
import type { Violate } from './properties.ts';

/** A lease or a lock that a client believes it holds. */
export interface Holding {
  readonly client: string;
  readonly signal: AbortSignal;
  readonly ttlMs: number;
  /**
   * Null for a lease. `isNotifiedOfDeletion` is false for the mutex of etcd's client, which watches only its lease and
   * so does not notice that its key was deleted.
   */
  readonly lock: {
    readonly name: string;
    readonly key: string;
    readonly isNotifiedOfDeletion: boolean;
    /** For a semaphore permit: the total number of permits that the holder assumes the semaphore to have. */
    readonly permits?: number;
  } | null;
}

/** Checks that locks and semaphores limit their holders, and that holders are notified when they lose a lock or lease. */
export class HolderCheck {
  readonly #deadlines: LivenessCheck;
  readonly #violate: Violate;
  readonly #held = new Set<Holding>();
  /** The leases and locks that have been lost. Their signals must abort. */
  readonly #lost = new Set<Holding>();
  /** The lock keys that the operator has tried to delete, each with whether the deletion was acknowledged. */
  readonly #deletions = new Map<string, boolean>();

  constructor(deadlines: LivenessCheck, violate: Violate) {
    this.#deadlines = deadlines;
    this.#violate = violate;
  }

  acquired(holding: Holding): void {
    if (this.#excludes(holding)) this.#checkOthers(holding);
    this.#held.add(holding);
    this.#checkDeletion(holding);
  }

  released(holding: Holding): void {
    this.#held.delete(holding);
    this.#lost.delete(holding);
  }

  /**
   * Whether the holder is still waiting for the signal that reports its loss. Until then the holder must not release
   * its lease or lock, or a missing signal would go unnoticed.
   */
  isOwedSignal(holding: Holding): boolean {
    return this.#lost.has(holding) && !holding.signal.aborted;
  }

  deleting(key: string): void {
    if (!this.#deletions.has(key)) this.#deletions.set(key, false);
  }

  mayBeDeleted(key: string): boolean {
    return this.#deletions.has(key);
  }

  deleted(key: string): void {
    this.#deletions.set(key, true);
    for (const holding of this.#held) this.#checkDeletion(holding);
  }

  /**
   * Called when the cluster is replaced by an empty one. That cluster issues the same lease ids again, and therefore
   * the same lock keys.
   */
  onEmptyCluster(): void {
    this.#deletions.clear();
  }

  onNewCluster(): void {
    for (const holding of this.#held)
      this.#expectSignal(
        holding,
        'new-cluster-noticed',
        `its ${holding.lock ? 'lock' : 'lease'} is of the old cluster`,
      );
  }

  /**
   * Whether the holding must exclude other holders. A lost lock is exempt, because its holder learns of the loss with a
   * delay. Fencing tokens cover that gap.
   */
  #excludes(holding: Holding): boolean {
    const { lock, signal } = holding;
    return lock !== null && !signal.aborted && !this.#lost.has(holding) && !this.mayBeDeleted(lock.key);
  }

  #checkOthers({ client, lock }: Holding): void {
    const others = [...this.#held].filter(
      (other) => this.#excludes(other) && other.lock?.name === lock?.name,
    );
    const permits = lock?.permits;
    if (others.length < (permits ?? 1) && others.every((other) => other.lock?.permits === permits)) return;
    const holders = others.map((other) => `${other.client} held it with ${other.lock?.key}`).join(' and ');
    if (permits === undefined)
      this.#violate('one-holder', `${client} got the lock with ${lock?.key} while ${holders}`);
    else
      this.#violate(
        'permits-kept',
        `${client} got a semaphore of ${permits} with ${lock?.key} while ${holders}`,
      );
  }

  #checkDeletion(holding: Holding): void {
    const { lock } = holding;
    if (lock?.isNotifiedOfDeletion === true && this.#deletions.get(lock.key) === true)
      this.#expectSignal(holding, 'loss-signalled', `its key ${lock.key} was deleted`);
  }

  #expectSignal(holding: Holding, property: 'new-cluster-noticed' | 'loss-signalled', why: string): void {
    if (this.#lost.has(holding)) return;
    this.#lost.add(holding);
    this.#deadlines.expect({
      property,
      failure: `${holding.client} has no signal that ${why}`,
      isMet: () => holding.signal.aborted,
      extraSeconds: Math.ceil(holding.ttlMs / 1_000),
    });
  }
}
