import type { Fault, FaultState } from '../fault.ts';
import { lacking } from '../lacking.ts';
import { ProcessWatch } from '../process-fault.ts';
import { awaitAnswers, idsOf, refuseIfEnded } from '../roles.ts';

interface KillAllState extends FaultState {
  readonly watches: readonly ProcessWatch[];
}

/** SIGKILL for all nodes at once, and a start on the old data at the end. Only what was written to a file survives. */
export const killAll: Fault<object, KillAllState> = {
  name: 'kill-all',
  occupies: ['*'],
  isSlow: true,
  unsupported: (environment) => lacking(environment, 'kill'),
  plan: () => ({}),
  prepare: async (_, { environment }) => {
    const nodes = idsOf(environment);
    await Promise.all(nodes.map((node) => refuseIfEnded(environment, node)));
    const watches = nodes.map((node) => new ProcessWatch(environment, node, 'kill'));
    return { nodes, description: 'all nodes killed at once', watches };
  },
  start: async ({ nodes, watches }, context) => {
    await Promise.all(watches.map((watch) => watch.lookBefore()));
    await forAll(nodes, (node) => context.environment.kill(node));
    context.begins();
    await Promise.all(watches.map((watch) => watch.lookAtStart()));
  },
  evidence: async ({ nodes, watches }) => {
    const proofs = await Promise.all(watches.map((watch) => watch.evidence()));
    const processes = proofs.reduce((sum, { measured }) => sum + Number(measured['processes'] ?? 0), 0);
    const evidence = `no process of ${nodes.join(', ')} survived, and all were down at the same time`;
    const doubt = proofs.find(({ status }) => status !== 'installed');
    return doubt ?? { status: 'installed', evidence, measured: { nodes: nodes.length, processes } };
  },
  stop: async ({ nodes, watches }, { environment }) => {
    for (const watch of watches) watch.close();
    await forAll(nodes, (node) => environment.restart(node));
  },
  leftOver: (_, context) => awaitAnswers(context),
};

/** Unlike `Promise.all`, waits for every node, so that no kill is still under way when the restarts begin. */
async function forAll(nodes: readonly string[], act: (node: string) => Promise<void>): Promise<void> {
  for (const result of await Promise.allSettled(nodes.map(act)))
    if (result.status === 'rejected') throw result.reason;
}
