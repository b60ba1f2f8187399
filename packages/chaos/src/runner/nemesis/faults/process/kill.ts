import type { Fault, FaultContext, TargetPlan } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { ProcessWatch, type ProcessState } from './process-fault.ts';

/** How long the clients wait before the kill of an idle node. */
const IDLE_MS = 700;

interface Timing {
  /** Set if the kill is to find the node without work, and those that need it waiting for some. */
  readonly isIdle?: boolean | undefined;
}

/** SIGKILL for every process of a node, and a start on the old data at the end. */
export const kill: Fault<TargetPlan & Timing, ProcessState & Timing> = {
  name: 'kill',
  effects: ['stops'],
  occupies: ['process'],
  unsupported: (environment) => lacking(environment, 'kill'),
  plan: (context) => ({
    target: context.target(0.5),
    ...(context.preset?.['isIdle'] === true && { isIdle: true }),
  }),
  prepare: async ({ target, isIdle }, context) => {
    const { node, note } = await context.choose(target);
    const watch = new ProcessWatch(context.environment, node, 'kill');
    return { node, nodes: [node], description: `${node} killed${note}`, watch, isIdle };
  },
  start: async ({ node, watch, isIdle = false }, context) => {
    const { environment } = context;
    await watch.lookBefore();
    await (isIdle ? whileIdle(context, () => environment.kill(node)) : environment.kill(node));
    context.begins();
    await watch.lookAtStart();
  },
  evidence: ({ watch }) => watch.evidence(),
  stop: async ({ node, watch }, { environment }) => {
    watch.close();
    await environment.restart(node);
  },
};

/** Holds the clients of a run, and takes the step once the nodes have had time to finish their work. */
export async function whileIdle(context: FaultContext, step: () => Promise<void>): Promise<void> {
  if (context.run === undefined) await step();
  else await context.run.clients.holdDuring(() => context.wait(IDLE_MS).then(step));
}
