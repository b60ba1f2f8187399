import { SeededRandom } from '@seaworthy/core/internal';

import { ChaosError } from '../../errors.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { TEST } from '../environment/controls/network/link-rules.ts';
import type { Environment } from '../environment/environment.ts';
import { Cuts } from '../nemesis/faults/network/cuts.ts';
import { callFault, findUnsupported } from '../nemesis/interface/call-fault.ts';
import type { Fault, FaultContext, FaultState } from '../nemesis/interface/fault.ts';
import { chooseNode, idsOf } from '../nemesis/interface/nodes.ts';
import { isOfNetwork, mayOverlap, mayRestart } from '../nemesis/planning/occupancy.ts';
import { decide } from '../nemesis/planning/timetable.ts';

/** A fault in force. */
export interface Injection {
  readonly fault: Fault;
  readonly state: FaultState;
  readonly context: FaultContext;
}

/** Starts and stops faults on request. The test asserts their effects itself, so no evidence is gathered. */
export class FaultSwitch {
  readonly active = new Set<Injection>();
  readonly #environment: Environment;
  readonly #signal: AbortSignal;
  #count = 0;

  constructor(environment: Environment, signal: AbortSignal) {
    this.#environment = environment;
    this.#signal = signal;
  }

  /** Starts all of these, or none. */
  async start(faults: readonly Fault[]): Promise<Injection[]> {
    const injections: Injection[] = [];
    for (const fault of faults) injections.push(await this.#prepare(fault));
    try {
      for (const injection of injections) {
        const { fault, state, context } = injection;
        this.active.add(injection);
        await callFault(fault, 'start', undefined, () => fault.start(state, context));
      }
      return injections;
    } catch (error) {
      await this.stop(injections).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Stops the injections that are active, in reverse order, except that dependencies come before the nodes that need
   * them. Returns the nodes that should now answer again.
   */
  async stop(injections: readonly Injection[]): Promise<string[]> {
    const cuts = Cuts.of(this.#environment);
    const restarted: string[] = [];
    const active = injections.filter((one) => this.active.has(one)).reverse();
    for (const injection of active.sort((a, b) => this.#rankOf(a) - this.#rankOf(b))) {
      const { fault, state, context } = injection;
      await callFault(fault, 'stop', undefined, () => fault.stop(state, context));
      this.active.delete(injection);
      if (!mayRestart(fault)) continue;
      restarted.push(...state.nodes);
      if (cuts.any) await cuts.apply();
    }
    return restarted;
  }

  /** A restart does not wait for a node that is still down, so the network is healed and dependencies are restarted first. */
  #rankOf({ fault, state }: Injection): number {
    if (isOfNetwork(fault)) return -1;
    const { nodes } = this.#environment;
    const depthOf = (node: string): number =>
      Math.max(-1, ...(nodes.find(({ id }) => id === node)?.dependsOn ?? []).map(depthOf)) + 1;
    return mayRestart(fault) ? Math.max(0, ...state.nodes.map(depthOf)) : 0;
  }

  async #prepare(fault: Fault): Promise<Injection> {
    const [environment, signal] = [this.#environment, this.#signal];
    const { name, minNodes = 1 } = fault;
    const obstacle =
      environment.nodes.length < minNodes
        ? `it needs at least ${minNodes} nodes${isOfNetwork(fault) ? `, or a link such as { between: ['${TEST}', '${idsOf(environment)[0]}'] }` : ''}`
        : (await findUnsupported([fault], environment, undefined)).get(name);
    if (obstacle !== undefined)
      throw new ChaosError('fault_unsupported', `cannot inject ${name}: ${obstacle}`);
    const context: FaultContext = {
      id: `f${++this.#count}`,
      environment,
      signal,
      begins: () => undefined,
      choose: (target) => chooseNode(environment, target),
      overlapped: () => this.active.size > 1,
      wait: (milliseconds) => pauseFor(milliseconds, signal),
    };
    // A fixed seed, so that a test gets the same parameters every time.
    const drawn = decide(
      { fault },
      { ...environment.system, nodes: idsOf(environment) },
      new SeededRandom(1),
    );
    const plan = fault.adapt?.(drawn, environment) ?? drawn;
    const state = await callFault(fault, 'prepare', undefined, () => fault.prepare(plan, context));
    for (const other of this.active) {
      const shared = other.state.nodes.find((node) => state.nodes.includes(node));
      if (shared !== undefined && ![fault, other.fault].some(isOfNetwork) && !mayOverlap(fault, other.fault))
        throw new ChaosError(
          'fault_refused',
          `cannot inject ${name}: heal the ${other.fault.name} of ${shared} first`,
        );
    }
    return { fault, state, context };
  }
}
