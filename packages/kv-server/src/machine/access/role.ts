import { Coverage } from './coverage.ts';
import type { Permission } from './permission.ts';

export type Right = 'read' | 'write';

/** A role's permissions, with their index. A role never changes, so that all its users and any snapshot can share it. */
export class Role {
  readonly permissions: readonly Permission[];
  #readable: Coverage | null = null;
  #writable: Coverage | null = null;

  constructor(permissions: readonly Permission[]) {
    this.permissions = permissions;
  }

  /** The keys for which the role grants a right. They are indexed at first use, because a role may be built in steps. */
  coverageOf(right: Right): Coverage {
    return right === 'read'
      ? (this.#readable ??= this.#cover(right))
      : (this.#writable ??= this.#cover(right));
  }

  #cover(right: Right): Coverage {
    return new Coverage(this.permissions.filter((permission) => permission[right]));
  }
}
