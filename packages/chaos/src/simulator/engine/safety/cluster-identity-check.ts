import type { Observation } from '../plan.ts';
import { assertSafety } from './observed-node.ts';

/**
 * Checks for a split brain: all nodes must always belong to the same cluster. A second bootstrap would lose all
 * committed entries.
 */
export class ClusterIdentityCheck {
  /** The identity drawn at bootstrap, as reported by the first node that committed. */
  #identity: string | null = null;

  check({ id, identity, commit }: Observation): void {
    if (identity === undefined || commit === 0) return;
    this.#identity ??= identity;
    assertSafety(
      identity === this.#identity,
      'one-birth',
      () => `${id} belongs to cluster ${identity}, while the others began ${this.#identity ?? ''}`,
    );
  }
}
