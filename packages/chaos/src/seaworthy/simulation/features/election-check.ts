import type { Leader } from '@seaworthy/client';

import type { Violate } from './properties.ts';

/** The fields of an observed leader that the check needs. */
export type Observed = Pick<Leader, 'key' | 'token' | 'version' | 'text'>;

/** Checks the order of the leaders of one election, as they see themselves and as one observer sees them. */
export class ElectionCheck {
  readonly #violate: Violate;
  readonly #keys = new Map<number, string>();
  #highestElected = 0;
  #lastLeader: Observed | null = null;
  #current: Observed | null = null;

  constructor(violate: Violate) {
    this.#violate = violate;
  }

  /** The leader that the observer reported last. */
  get observed(): Observed | null {
    return this.#current;
  }

  /**
   * Records a won campaign. Do not call it for a campaign whose key was deleted, because that answer may arrive after
   * the successor's.
   */
  elected({ key, token }: Pick<Leader, 'key' | 'token'>): void {
    this.#checkKey(key, token);
    if (token <= this.#highestElected)
      this.#violate('one-leader', `${key} leads with token ${token} after token ${this.#highestElected}`);
    this.#highestElected = token;
  }

  observe(leader: Observed | null): void {
    this.#current = leader;
    if (leader === null) return;
    const { key, token, version } = leader;
    this.#checkKey(key, token);
    const last = this.#lastLeader;
    if (last !== null && (token < last.token || (token === last.token && version <= last.version)))
      this.#violate(
        'leader-observed',
        `the observer saw token ${token}, version ${version}, after token ${last.token}, version ${last.version}`,
      );
    this.#lastLeader = leader;
  }

  /**
   * Called when the observer has moved to a new cluster. A restored cluster shows the leader from its backup until that
   * leader's lease expires.
   */
  onObserverMoved(): void {
    this.#lastLeader = null;
  }

  /** Called when the cluster is replaced by an empty one, which issues the same tokens again. */
  onEmptyCluster(): void {
    this.#keys.clear();
    this.#highestElected = 0;
  }

  #checkKey(key: string, token: number): void {
    const other = this.#keys.get(token) ?? key;
    if (other !== key) this.#violate('one-leader', `both ${other} and ${key} lead with token ${token}`);
    this.#keys.set(token, key);
  }
}
