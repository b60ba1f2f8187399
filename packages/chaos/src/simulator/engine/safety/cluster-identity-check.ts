import type { Observation } from '../plan.ts';
import { assertProperty } from './observed-node.ts';

/**
 * Split-brain check: all nodes belong to one cluster for ever. A second bootstrap would lose all committed
 * entries.
 */
export class ClusterIdentityCheck {
  /** The identity drawn at bootstrap, as reported by the first node that committed. */
  #identity: string | null = null;

  check({ id, identity, commit, configuration, configurationIndex }: Observation): void {
    if (identity === undefined || commit === 0) return;
    this.#identity ??= identity;
    // A cluster of release 0.1.0 has no identity until a sole remaining member is upgraded. Nodes that left
    // earlier never learn it.
    if (identity === '') return;
    if (this.#identity === '' && configurationIndex > 0 && configuration.voters.join() === id)
      this.#identity = identity;
    assertProperty(
      identity === this.#identity,
      'one-birth',
      () => `${id} belongs to cluster ${identity}, while the others began ${this.#identity ?? ''}`,
    );
  }
}
