import type { Fault, TargetPlan } from '../fault.ts';
import { lacking } from '../lacking.ts';
import { ProcessWatch, type ProcessState } from '../process-fault.ts';

/** SIGKILL for every process of a node, and a start on the old data at the end. */
export const kill: Fault<TargetPlan, ProcessState> = {
  name: 'kill',
  effects: ['stops'],
  occupies: ['process'],
  unsupported: (environment) => lacking(environment, 'kill'),
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    const watch = new ProcessWatch(context.environment, node, 'kill');
    return { node, nodes: [node], description: `${node} killed${note}`, watch };
  },
  start: async ({ node, watch }, context) => {
    await watch.lookBefore();
    await context.environment.kill(node);
    context.begins();
    await watch.lookAtStart();
  },
  evidence: ({ watch }) => watch.evidence(),
  stop: async ({ node, watch }, { environment }) => {
    watch.close();
    await environment.restart(node);
  },
};
