import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { ProcessWatch, type ProcessState } from './process-fault.ts';

/**
 * Sends SIGSTOP to every process of a node, and SIGCONT when the fault ends. The node is not told that it was paused.
 */
export const pause: Fault<TargetPlan, ProcessState> = {
  name: 'pause',
  effects: ['pauses'],
  occupies: ['process'],
  unsupported: (environment) => lacking(environment, 'pause'),
  plan: (context) => ({ target: context.target(0.75) }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    const watch = new ProcessWatch(context.environment, node, 'pause');
    return { node, nodes: [node], description: `${node} paused${note}`, watch };
  },
  start: async ({ node, watch }, context) => {
    await watch.lookBefore();
    await context.environment.pause(node);
    context.begins();
    await watch.lookAtStart();
  },
  evidence: ({ watch }) => watch.evidence(),
  stop: async ({ node, watch }, { environment }) => {
    watch.close();
    await environment.resume(node);
  },
};
