// Faults that imitate a deployment. A node gets its stop signal, and then a grace period in which to finish its work.
import { ChaosError } from '../../../../errors.ts';
import { formatDuration } from '../../../../util/temporal.ts';
import { awaitService } from '../../interface/await-write.ts';
import type { Fault, FaultContext, FaultState, TargetPlan } from '../../interface/fault.ts';
import type { Evidence } from '../../interface/injection.ts';
import { awaitAnswers, awaitHealth, orderNodes, refuseIfEnded } from '../../interface/nodes.ts';
import { shuffle } from '../../interface/shuffle.ts';
import { ProcessWatch } from './process-fault.ts';

/**
 * The time between the first answer of a restarted node and the stop of the next node. A paced plan continues sooner if
 * all nodes accept writes.
 */
const READY_MS = 1000;

interface RollingPlan {
  readonly order: readonly string[];
  readonly isPaced?: boolean | undefined;
}

interface DeploymentState extends FaultState {
  readonly seen: Evidence[];
  down?: string | undefined;
}

const DEPLOYMENT = {
  colour: '#5b7f3a',
  // The system sets its own grace periods, which may be long.
  timeoutMs: 3_600_000,
  unsupported: (environment) => {
    if (environment.name === 'local' && process.platform === 'win32')
      return 'Windows has no signal that asks a process to stop';
    return environment.shutDown === undefined ? 'this environment cannot stop a node gracefully' : undefined;
  },
  evidence: ({ nodes, seen }): Evidence =>
    seen.find(({ status }) => status !== 'installed') ?? {
      status: 'installed',
      evidence: seen.map(({ evidence }) => evidence).join('; '),
      measured: { stops: seen.length },
      findings: { killedNodes: nodes.filter((_, at) => seen[at]?.measured['wasKilled']).join() },
    },
  stop: async ({ down }, { environment }) => {
    if (down !== undefined) await environment.restart(down);
  },
} satisfies Partial<Fault<object, DeploymentState>>;

export const gracefulStop: Fault<TargetPlan, DeploymentState> = {
  ...DEPLOYMENT,
  name: 'graceful-stop',
  effects: ['shuts-down'],
  occupies: ['process'],
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    return { nodes: [node], description: `${node} stopped gracefully${note}`, seen: [] };
  },
  start: (state, context) => shutDown(state.nodes[0] as string, state, context),
};

export const rollingRestart: Fault<RollingPlan, DeploymentState & Pick<RollingPlan, 'isPaced'>> = {
  ...DEPLOYMENT,
  name: 'rolling-restart',
  effects: ['restarts', 'restarts-in-turn'],
  occupies: ['*'],
  isSlow: true,
  plan: ({ nodes, random, preset }) => ({
    order: shuffle(nodes, random),
    ...(preset?.['isPaced'] === true && { isPaced: true }),
  }),
  prepare: async ({ order, isPaced }, { environment }) => {
    const nodes = orderNodes(order, environment);
    await Promise.all(nodes.map((node) => refuseIfEnded(environment, node)));
    return { nodes, description: `a rolling restart of ${nodes.join(', ')}`, seen: [], isPaced };
  },
  start: async (state, context) => {
    for (const node of state.nodes) {
      await shutDown(node, state, context);
      await context.environment.restart(node);
      state.down = undefined;
      // Like a real deployment, the rolling restart halts at a node that does not come back.
      const silence = await awaitAnswers(context, [node]);
      if (silence !== undefined)
        throw new ChaosError('environment_failed', `the rolling restart was halted: ${silence}`);
      await awaitHealth(context.environment, node, context.signal);
      const readyAt = performance.now() + READY_MS;
      if (state.isPaced !== true || !(await awaitService(context, READY_MS)))
        await context.wait(Math.max(0, readyAt - performance.now()));
      if (context.signal.aborted) return;
    }
  },
};

async function shutDown(node: string, state: DeploymentState, context: FaultContext): Promise<void> {
  const watch = new ProcessWatch(context.environment, node, 'kill');
  try {
    await watch.lookBefore();
    context.begins();
    state.down = node;
    const begin = performance.now();
    const { wasKilled = true } = (await context.environment.shutDown?.(node, context.signal)) ?? {};
    const evidence = `${node} ${wasKilled ? 'had to be killed' : 'exited'} ${formatDuration(performance.now() - begin)} after its stop signal`;
    await watch.lookAtStart();
    state.seen.push({
      ...(await watch.evidence()),
      evidence,
      measured: { wasKilled: wasKilled && !context.signal.aborted },
    });
  } finally {
    watch.close();
  }
}
