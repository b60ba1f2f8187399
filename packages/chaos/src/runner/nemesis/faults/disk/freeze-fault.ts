import type { FreezeCycle } from '../../../environment/controls/disk/disks.ts';
import type { Fault, FaultState, Target } from '../../interface/fault.ts';
import { diskFault, disksOf } from './disks-of.ts';
import { restartIfExited } from './node-state.ts';

export interface FreezePlan {
  readonly target: Target;
  /** Without it, the disk stays frozen. */
  readonly cycle?: FreezeCycle;
}

export interface FreezeState extends FaultState {
  readonly node: string;
  readonly cycle: FreezeCycle | undefined;
}

/** The common part of the faults that freeze a node's filesystem: everything except the name and the plan. */
export const FREEZE_FAULT: Omit<Fault<FreezePlan, FreezeState>, 'name' | 'plan'> = {
  ...diskFault('device'),
  prepare: async ({ target, cycle }, context) => {
    const { node, note } = await context.choose(target);
    const what = cycle === undefined ? 'is frozen' : `stalls for ${cycle.frozenMs} ms at a time`;
    return { node, cycle, nodes: [node], description: `the disk of ${node}${note} ${what}` };
  },
  start: ({ node, cycle }, context) => disksOf(context).freeze(node, cycle),
  evidence: async ({ node, cycle }, context) => {
    const stalls = await disksOf(context).blocked(node);
    const measured = { stalls };
    if (stalls === 0)
      return { status: 'indeterminate', reason: `${node} did not write to its data directory`, measured };
    const when = cycle === undefined ? '' : ` in ${stalls} of the stalls`;
    return { status: 'installed', evidence: `a thread of ${node} waited for its disk${when}`, measured };
  },
  stop: async ({ node }, context) => {
    await disksOf(context).thaw(node);
    await restartIfExited(context, node);
  },
};
