import type { KeyRange } from '@seaworthy/client/wire';

import type { Key } from './coverage.ts';
import { intervalOf } from './permission.ts';
import { Role, type Right } from './role.ts';

/** Merging costs about as much for each permission as this many searches in a role. */
const SEARCHES_PER_MERGED = 8;

/**
 * A user's effective rights, for the checks of one request. They search the user's roles one by one, because a merged
 * index for each user, or for each combination of roles, would take far more memory than the roles do.
 */
export class Rights {
  /** Whether everything is allowed. */
  readonly isRoot: boolean;
  #roles: readonly Role[];
  #searches = 0;
  /** The number of searches after which the roles are merged; 0 until a second key is checked. */
  #mergeAfter = 0;

  constructor(isRoot: boolean, roles: readonly Role[]) {
    this.isRoot = isRoot;
    this.#roles = roles;
  }

  /** Whether the right holds for every key of the range, including keys that do not exist. */
  has(right: Right, range: KeyRange): boolean {
    if (range.end === null) return this.hasKey(right, range.key);
    if (this.isRoot) return true;
    const { from, to } = intervalOf(range);
    // The range may span permissions of several roles, so each step continues where the previous one ended.
    for (let reached = this.#endFrom(right, from); reached !== undefined;) {
      if (reached === null || (to !== null && to <= reached)) return true;
      const next = this.#endFrom(right, reached);
      if (next === reached) return false;
      reached = next;
    }
    return false;
  }

  /** {@link has} for a single key. */
  hasKey(right: Right, key: Key): boolean {
    if (this.isRoot) return true;
    for (const role of this.#rolesToSearch()) if (role.coverageOf(right).has(key)) return true;
    return false;
  }

  /** The furthest `Coverage.endFrom` of all roles. */
  #endFrom(right: Right, key: string): string | null | undefined {
    let furthest: string | undefined;
    for (const role of this.#rolesToSearch()) {
      const end = role.coverageOf(right).endFrom(key);
      if (end === null) return null;
      if (end !== undefined && (furthest === undefined || end > furthest)) furthest = end;
    }
    return furthest;
  }

  /**
   * Merges the roles once the searches have cost as much as merging does. Otherwise a request that checks all keys of a
   * large lease against a thousand roles would stall every replica.
   */
  #rolesToSearch(): readonly Role[] {
    const roles = this.#roles;
    if (roles.length <= 1) return roles;
    if (this.#searches > 0) {
      this.#mergeAfter ||=
        SEARCHES_PER_MERGED * roles.reduce((sum, role) => sum + role.permissions.length, 0);
      if (this.#searches > this.#mergeAfter)
        this.#roles = [new Role(roles.flatMap((role) => role.permissions))];
    }
    this.#searches += roles.length;
    return this.#roles;
  }
}
