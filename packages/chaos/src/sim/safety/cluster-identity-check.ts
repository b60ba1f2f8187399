import type { Observation } from '../plan.ts';
import { assertProperty } from './observed-node.ts';

/** Watches that the nodes belong to one cluster for ever: one that was born again would know nothing of what was committed. */
export class ClusterIdentityCheck {
  /** Drawn at the birth of the cluster, as whoever committed first tells it. */
  #identity: string | null = null;

  check({ id, identity, commit, configuration, configurationIndex }: Observation): void {
    if (identity === undefined || commit === 0) return;
    this.#identity ??= identity;
    // A cluster of release 0.1.0 has none, until its last member is upgraded alone. Those who left before never hear of it.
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
