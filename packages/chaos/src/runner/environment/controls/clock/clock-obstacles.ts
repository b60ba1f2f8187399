import { ChaosError } from '../../../../errors.ts';
import type { Capability, EnvironmentOptions } from '../../environment.ts';

/**
 * Why the wall clocks of some nodes cannot be set. Each node has its own reason, because the services of one system may
 * be written in different languages.
 */
export class ClockObstacles {
  readonly #options: Pick<EnvironmentOptions, 'system' | 'nodes'>;
  readonly #ofAll: string | undefined;
  readonly #byNode = new Map<string, string>();

  constructor(options: Pick<EnvironmentOptions, 'system' | 'nodes'>, ofAll?: string) {
    this.#options = options;
    this.#ofAll = ofAll;
  }

  of(node: string): string | undefined {
    return this.#ofAll ?? this.#byNode.get(node);
  }

  /** The first reason of a node is kept. */
  add(node: string, reason: string | undefined): void {
    if (reason !== undefined && !this.#byNode.has(node)) this.#byNode.set(node, reason);
  }

  /** Without `node`, the wall clock counts as available if it can be set on any node. */
  capability(fault: 'clock-wall' | 'clock-monotonic', node?: string): Capability {
    const { system, nodes } = this.#options;
    const reasons = (node === undefined ? nodes : [node]).map((one) => this.of(one));
    if (!reasons.includes(undefined)) {
      const clocks = node === undefined ? `the clocks of ${system.name}` : `the clock of ${node}`;
      return { available: false, reason: `${clocks} cannot be set: ${reasons[0]}` };
    }
    if (fault === 'clock-wall') return { available: true };
    return { available: false, reason: `the monotonic clock of ${system.name} cannot be set while it runs` };
  }

  /** Returns `clock` if the node's clock can be set, and throws `fault_unsupported` otherwise. */
  usable<Clock>(node: string, clock: Clock | undefined): Clock {
    const obstacle = this.of(node);
    if (clock !== undefined && obstacle === undefined) return clock;
    throw new ChaosError(
      'fault_unsupported',
      `the clock of ${node} cannot be set: ${obstacle ?? 'it has not been started'}`,
    );
  }
}
