import type { Fault, FaultContext, TargetPlan } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { ProcessWatch, type ProcessState } from './process-fault.ts';

/** How long the clients are held back before the kill, so that the node is idle. */
const IDLE_MS = 700;

interface Timing {
  /** Set if the node should be idle when it is killed, and the services that need it should be waiting for work. */
  readonly isIdle?: boolean | undefined;
}

/** Sends SIGKILL to every process of a node. When the fault ends, the node restarts with its old data. */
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

/** Holds back the clients of a run, and runs `step` once the nodes have had time to finish their work. */
export async function whileIdle(context: FaultContext, step: () => Promise<void>): Promise<void> {
  if (context.run === undefined) await step();
  else await context.run.clients.holdDuring(() => context.wait(IDLE_MS).then(step));
}
