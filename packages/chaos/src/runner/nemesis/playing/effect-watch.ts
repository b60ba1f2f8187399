import { EnvironmentWrapper } from '../../environment/environment-wrapper.ts';
import type { Environment } from '../../environment/environment.ts';
import { TopologyWatch } from '../../environment/topology-watch.ts';
import type { Effect } from '../../history/effects.ts';
import { isolate } from '../faults/network/grudge.ts';
import { includes } from '../faults/network/partition-evidence.ts';
import { idsOf } from '../interface/nodes.ts';

/**
 * Infers the effects of a fault that does not declare any. It watches the fault's calls to the environment until
 * `close` is called.
 */
export class EffectWatch {
  readonly close: () => void;
  readonly #environment: Environment;
  readonly #seen = new Set<Effect>();
  readonly #topology: TopologyWatch;

  /** `environment` must come from an `EnvironmentWrapper`, so that its calls can be intercepted. */
  constructor(environment: Environment) {
    const noting =
      (effect: Effect) =>
      <Result>(call: () => Result): Result => {
        this.#seen.add(effect);
        return call();
      };
    this.#environment = environment;
    this.#topology = new TopologyWatch(environment);
    const close = EnvironmentWrapper.of(environment).intercept({
      'environment.restart': noting('restarts'),
      'environment.shutDown': noting('shuts-down'),
      'environment.replace': noting('restarts'),
      'environment.setClock': noting('moves-clocks'),
      'environment.monotonic.shift': noting('moves-clocks'),
      'environment.traffic.shape': noting('degrades-links'),
      'environment.disks.powerCycle': noting('loses-unsynced-data'),
      'environment.setDisk': noting('impairs-disk'),
      'environment.disks.fill': noting('impairs-disk'),
      'environment.disks.freeze': noting('impairs-disk'),
      'environment.disks.damage': noting('impairs-disk'),
      'environment.pool.add': noting('changes-members'),
      'environment.pool.empty': noting('changes-members'),
      'system.members.remove': noting('changes-members'),
      'system.members.replace': noting('changes-members'),
    });
    this.close = () => [close, this.#topology.close].forEach((each) => each());
  }

  /** The effects so far, for a fault on these nodes. */
  on(nodes: readonly string[]): Effect[] {
    const effects = new Set(this.#seen);
    const { stopped, paused, cut } = this.#topology;
    if (stopped.size > 0 && !effects.has('shuts-down') && !effects.has('changes-members'))
      effects.add(nodes.every((node) => stopped.has(node)) ? 'stops' : 'restarts');
    if (paused.size > 0) effects.add('pauses');
    if (cut.length > 0) effects.add('cuts-links');
    const isolation = isolate(idsOf(this.#environment), nodes);
    if (isolation.length > 0 && isolation.every((link) => includes(cut, link))) effects.add('isolates');
    return [...effects];
  }
}
