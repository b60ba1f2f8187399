import { showValue } from '../../util/show-value.ts';
import { warn } from '../../util/unknown-names.ts';
import type { Endpoint } from '../environment/endpoint.ts';
import type { ListedFault } from '../nemesis/interface/define-fault.ts';
import type { FaultTarget } from './aim-fault.ts';

export interface InjectedFault extends AsyncDisposable {
  /** Resolves when the fault is undone, and its nodes answer again. Further calls do nothing. */
  heal(): Promise<void>;
}

/**
 * A system that runs for a test. Its methods fail with a `ChaosError`. It keeps the process alive only while the program
 * listens for a signal.
 */
export interface RunningSystem<Port extends string = string> extends AsyncDisposable {
  /** Where the test reaches the nodes. The addresses survive every fault. */
  readonly nodes: readonly Endpoint<Port>[];
  /** The node with this name, or the first node of this service or role. */
  node(name: string): Endpoint<Port>;
  /** Resolves when the fault is in force. A fault such as `kill-all` needs no target. */
  inject(fault: string | ListedFault, target?: FaultTarget): Promise<InjectedFault>;
  /** Heals all faults. */
  heal(): Promise<void>;
  /** What a node has printed so far. For a service or role, it is the output of all its nodes, one after the other. */
  logs(name: string): Promise<string>;
  /** An address by which `connectSystem` reaches this system from another process of this computer. */
  share(): Promise<string>;
  /**
   * Ends the nodes, and removes all that was made for them. That also happens when this process ends, even by SIGKILL.
   * Rejects with `assertion_failed` if a node has logged a forbidden line, or failed an assertion in its code.
   */
  stop(): Promise<void>;
}

/** Lets the methods serve as callbacks, as in `names.map(system.node)`. */
export function bindMethods(system: RunningSystem): void {
  for (const name of ['node', 'inject', 'heal', 'logs', 'share', 'stop'] as const)
    Object.assign(system, { [name]: system[name].bind(system) });
}

const ADVICE: Readonly<Record<string, string>> = {
  node: 'it takes one name, and its result contains all ports of that node',
  heal: 'it heals all faults; to heal a single fault, call heal() on the result of inject',
  logs: 'it takes one name',
  stop: "it stops the whole system; to stop a single node, call inject('kill', name)",
};

/**
 * Warns of an argument that is ignored. A function or an instance of a class causes no warning, because a test runner
 * passes its context to a hook such as `afterEach(system.heal)`.
 */
export function warnOfSurplus(
  call: string,
  surplus: readonly unknown[],
  advice: string | undefined = ADVICE[call],
): void {
  const isContext = (value: unknown): boolean =>
    typeof value === 'function' ||
    (typeof value === 'object' &&
      value !== null &&
      !['Object', 'Array'].includes(value.constructor?.name ?? 'Object'));
  const ignored = surplus.find((value) => value !== undefined && !isContext(value));
  if (ignored === undefined) return;
  const text = `${call}() ignores the argument ${showValue(ignored)}`;
  warn(advice === undefined ? text : `${text}; ${advice}`);
}
