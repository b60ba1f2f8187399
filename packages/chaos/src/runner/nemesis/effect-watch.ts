import { EnvironmentWrapper } from '../environment/environment-wrapper.ts';
import type { Environment, Link } from '../environment/environment.ts';
import type { Effect } from '../history/effects.ts';
import { isolate } from './grudge.ts';
import { idsOf } from './nodes.ts';
import { includes } from './partition-evidence.ts';

/** Infers the effects of a fault that declares none from its calls of the environment, until `close`. */
export class EffectWatch {
  readonly close: () => void;
  readonly #environment: Environment;
  readonly #seen = new Set<Effect>();
  readonly #stopped = new Set<string>();
  readonly #paused = new Set<string>();
  #cut: readonly Link[] = [];

  /** `environment` must belong to a wrapper. */
  constructor(environment: Environment) {
    const noting =
      (effect: Effect) =>
      <Result>(call: () => Result): Result => {
        this.#seen.add(effect);
        return call();
      };
    this.#environment = environment;
    this.close = EnvironmentWrapper.of(environment).intercept({
      'environment.kill': (call, node) => {
        this.#stopped.add(node);
        this.#paused.delete(node);
        return call();
      },
      'environment.restart': (call, node) => {
        this.#stopped.delete(node);
        return noting('restarts')(call);
      },
      'environment.pause': (call, node) => {
        this.#paused.add(node);
        return call();
      },
      'environment.resume': (call, node) => {
        this.#paused.delete(node);
        return call();
      },
      'environment.cut': (call, links) => {
        this.#cut = links;
        return call();
      },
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
  }

  /** The effects so far, for a fault on these nodes. */
  on(nodes: readonly string[]): Effect[] {
    const effects = new Set(this.#seen);
    if (this.#stopped.size > 0)
      effects.add(nodes.every((node) => this.#stopped.has(node)) ? 'stops' : 'restarts');
    if (this.#paused.size > 0) effects.add('pauses');
    if (this.#cut.length > 0) effects.add('cuts-links');
    const isolation = isolate(idsOf(this.#environment), nodes);
    if (isolation.length > 0 && isolation.every((link) => includes(this.#cut, link))) effects.add('isolates');
    return [...effects];
  }
}
