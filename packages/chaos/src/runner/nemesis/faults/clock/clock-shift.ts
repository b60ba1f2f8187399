import { ChaosError } from '../../../../errors.ts';
import type { MonotonicControl } from '../../../environment/controls/clock/time-namespaces.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { Fault, FaultState, TargetPlan } from '../../interface/fault.ts';
import { indeterminate } from '../../interface/injection.ts';

interface ShiftPlan extends TargetPlan {
  readonly seconds: number;
}

interface ShiftState extends FaultState {
  readonly node: string;
  readonly seconds: number;
}

const NO_CONTROL =
  'only local processes and machines over SSH can be started in a time namespace; use --env local or --ssh';
/** From a minute to 50 days: past the points at which milliseconds overflow 31 and 32 bits. */
const SHIFTS_SECONDS = [60, 3600, 86_400, 25 * 86_400, 50 * 86_400];

/**
 * Restarts a node with its monotonic clock ahead. When the fault ends, the node is restarted without the shift, as
 * after a reboot. The kernel applies the shift, so it also works on Go programs and statically linked ones.
 *
 * The fault finds programs that store monotonic times, send them to peers, or keep them in 32 bits. In Erlang,
 * `erlang:monotonic_time` begins at the same value at each start, so the fault usually amounts to just two restarts.
 */
export const clockShift: Fault<ShiftPlan, ShiftState> = {
  name: 'clock-shift',
  colour: '#7a5cc7',
  effects: ['moves-clocks', 'restarts'],
  occupies: ['clock', 'process'],
  unsupported: async ({ monotonic, nodes }) => {
    if (monotonic === undefined) return NO_CONTROL;
    const reasons = await Promise.all(nodes.map(({ id }) => monotonic.unsupported(id)));
    return reasons.find((reason) => reason !== undefined);
  },
  plan: (context) => ({
    target: context.target(0.5),
    seconds: SHIFTS_SECONDS[Math.floor(context.random.fraction() * SHIFTS_SECONDS.length)] as number,
  }),
  prepare: async ({ target, seconds }, context) => {
    const { node, note } = await context.choose(target);
    const reason = await controlOf(context.environment).unsupported(node);
    if (reason !== undefined) throw new ChaosError('fault_unsupported', reason);
    const description = `${node} restarted with its monotonic clock ${seconds} s ahead${note}`;
    return { node, nodes: [node], description, seconds };
  },
  start: async ({ node, seconds }, context) => {
    const { environment } = context;
    await controlOf(environment).shift(node, seconds);
    await environment.kill(node);
    context.begins();
    await environment.restart(node);
  },
  evidence: async ({ node, seconds }, { environment }) => {
    const offsets = await controlOf(environment).offsets(node);
    const shifted = offsets.filter((offset) => offset === seconds).length;
    const measured = { seconds, processes: offsets.length, shifted };
    if (shifted === 0) return indeterminate(`no process of ${node} ran with the shifted clock`, measured);
    const evidence = `the kernel shows a monotonic offset of ${seconds} s for ${shifted} of the processes of ${node}`;
    return { status: 'installed', evidence, measured };
  },
  stop: async ({ node }, { environment }) => {
    await controlOf(environment).shift(node, 0);
    await environment.kill(node);
    await environment.restart(node);
  },
};

function controlOf({ monotonic }: Environment): MonotonicControl {
  if (monotonic === undefined) throw new ChaosError('fault_unsupported', NO_CONTROL);
  return monotonic;
}
