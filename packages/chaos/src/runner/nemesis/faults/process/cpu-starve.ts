import { ChaosError } from '../../../../errors.ts';
import type { CpuControl } from '../../../environment/controls/cpu/node-cpus.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { Fault, FaultState, TargetPlan } from '../../interface/fault.ts';
import { indeterminate } from '../../interface/injection.ts';

interface StarvePlan extends TargetPlan {
  /** The fraction of its recent processor usage that the node is allowed. */
  readonly fraction: number;
}

interface StarveState extends FaultState {
  readonly node: string;
  readonly usedShare: number;
  share: number;
}

const NO_CONTROL = 'this environment cannot limit the processor time of a node';

/**
 * Gives a node only a fraction of the processor time that it needs. The limit is a quota and not competing load, so the
 * machine itself stays idle.
 */
export const cpuStarve: Fault<StarvePlan, StarveState> = {
  name: 'cpu-starve',
  colour: '#b5651d',
  facilities: ['cpu'],
  // The quota covers only the existing processes, so no process may be started during the fault.
  effects: [],
  occupies: ['cpu', 'process'],
  unsupported: async ({ cpu, nodes }) => {
    if (cpu === undefined) return NO_CONTROL;
    const reasons = await Promise.all(nodes.map(({ id }) => cpu.unsupported(id)));
    return reasons.includes(undefined) ? undefined : reasons[0];
  },
  plan: (context) => ({
    target: context.target(0.75),
    fraction: Math.round(10 + 30 * context.random.fraction()) / 100,
  }),
  prepare: async ({ target, fraction }, context) => {
    const cpu = controlOf(context.environment);
    const { node, note } = await context.choose(target);
    const [reason, usedShare] = await Promise.all([cpu.unsupported(node), cpu.usage(node)]);
    if (reason !== undefined) throw new ChaosError('fault_unsupported', reason);
    const description = `${node} starved of processor time${note}`;
    return { node, nodes: [node], description, usedShare, share: usedShare * fraction };
  },
  start: async (state, { environment }) => {
    state.share = await controlOf(environment).limit(state.node, state.share);
  },
  evidence: async ({ node, share, usedShare }, { environment }) => {
    const counted = await controlOf(environment).throttling(node);
    const measured = { usedPercent: percent(usedShare), limitPercent: percent(share), ...counted };
    const limit = `${measured.limitPercent} % of a processor`;
    if (counted.throttledPeriods <= 0)
      return indeterminate(`${node} never needed more than ${limit}: raise the rate of operations`, measured);
    const often = `${counted.throttledPeriods} of ${counted.periods} periods`;
    const evidence = `${node} was using ${measured.usedPercent} % and was limited to ${limit}; the kernel throttled it in ${often}`;
    return { status: 'installed', evidence, measured };
  },
  stop: ({ node }, { environment }) => controlOf(environment).lift(node),
};

function controlOf({ cpu }: Environment): CpuControl {
  if (cpu === undefined) throw new ChaosError('fault_unsupported', NO_CONTROL);
  return cpu;
}

function percent(share: number): number {
  return Math.round(share * 1000) / 10;
}
