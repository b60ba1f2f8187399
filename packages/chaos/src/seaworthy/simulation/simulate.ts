import { checkHistory, kv, readHistory } from '@seaworthy/porcupine';
import type { AnyStateMachine } from '@seaworthy/replica';

import { checkKeys } from '../ordered-keys/checker/check-keys.ts';
import { isOfKeys } from '../../runner/history/event.ts';
import { Recorder } from '../../runner/history/recorder.ts';
import { whyInconclusive } from '../../simulator/engine/exercised.ts';
import type { ClusterRunResult } from '../../simulator/engine/plan.ts';
import { SafetyChecker } from '../../simulator/engine/safety/safety-checker.ts';
import { finish, type FinalStep } from '../../simulator/engine/world/finish.ts';
import { play, type SimulatedLoad } from '../../simulator/engine/world/play.ts';
import { TraceHash } from '../../simulator/engine/world/trace-hash.ts';
import type { GivenChecker } from '../../simulator/engine/world/world.ts';
import { simulate as simulateMachine } from '../../simulator/machine/simulate.ts';
import type { SimulationOptions, SimulationSummary } from '../../simulator/machine/types.ts';
import { AccessRun } from './access/access-run.ts';
import { Clients } from './clients/clients.ts';
import { NodeWatchers } from './clients/node-watchers.ts';
import { FeatureRun } from './features/feature-run.ts';
import { installInstantScrypt } from './instant-scrypt.ts';
import type { Plan, RunResult } from './plan.ts';
import { playQuietPhase } from './quiet/quiet-phase.ts';
import { tunedTo } from './site/choose-site.ts';
import { playSiteTrial } from './site/site-trial.ts';
import { SlowClientsRun } from './slow-clients/slow-clients-run.ts';
import { StoreWorld } from './store-world.ts';

export interface SimulateOptions {
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
  readonly watch?: GivenChecker;
  /** Called now and then, when virtual time has passed. */
  readonly onProgress?: () => void;
}

/**
 * The checker's budget, counted in readings of its clock, so that it measures effort instead of time. If the budget
 * runs out, the verdict is unknown.
 */
const CHECKER_EFFORT = 20_000;
const CHECKER_BYTES = 256 * 1024 * 1024;

/** Tests a state machine of your own, as `simulate` of `@seaworthy/chaos/simulator` does. */
export function simulate<Machine extends AnyStateMachine, Shared = undefined>(
  options: SimulationOptions<Machine, Shared>,
): Promise<SimulationSummary>;
/** Runs a plan of the store to its end or to its first violation. */
export function simulate(plan: Plan, options?: SimulateOptions): Promise<RunResult>;
export function simulate(
  given: Plan | SimulationOptions<AnyStateMachine>,
  options: SimulateOptions = {},
): Promise<RunResult | SimulationSummary> {
  return 'stateMachine' in given ? simulateMachine(given) : simulatePlan(given, options);
}

async function simulatePlan(plan: Plan, options: SimulateOptions): Promise<RunResult> {
  const { watch = new SafetyChecker(), trace, onProgress } = options;
  const observers = { trace, onProgress, hash: new TraceHash() };
  const world = new StoreWorld({ plan, checker: watch, ...observers });
  const result = { ...(await playLoad(world)), exercised: { ...world.exercised } };
  const { trialSite } = plan;
  if (trialSite === undefined || result.violation !== null) return result;
  return withTrial(result, await playSiteTrial(tunedTo(trialSite, plan), trialSite, observers));
}

/** The trial's elections and snapshots are not counted. Otherwise, every run would seem to have exercised something. */
function withTrial(run: RunResult, trial: ClusterRunResult): RunResult {
  const { violation, traceHash } = trial;
  return {
    ...run,
    ...(violation !== null && {
      verdict: 'invalid',
      reason: null,
      violation: { ...violation, atMs: run.virtualMs + violation.atMs },
    }),
    traceHash,
    steps: run.steps + trial.steps,
    virtualMs: run.virtualMs + trial.virtualMs,
  };
}

function playLoad(world: StoreWorld): Promise<ClusterRunResult<Plan>> {
  const { features, slowClients, accessLoad } = world.plan;
  const onNewCluster = (): void => world.replaceChecker(new SafetyChecker());
  if (features !== undefined) return playWithPasswords(world, new FeatureRun(world, features, onNewCluster));
  if (accessLoad !== undefined)
    return playWithPasswords(world, new AccessRun(world, accessLoad, onNewCluster));
  return slowClients === undefined ? playClients(world) : play(world, new SlowClientsRun(world, slowClients));
}

function playClients(world: StoreWorld): Promise<ClusterRunResult<Plan>> {
  const recorder = new Recorder(null, () => BigInt(Math.round(world.scheduler.nowMs * 1e6)));
  const clients = new Clients(world, recorder);
  const watchers = new NodeWatchers(world, recorder);
  return play(world, {
    start: () => {
      clients.start();
      world.audits?.start();
      if (world.plan.keysLoad !== undefined) watchers.start();
    },
    finish: async (faults) => {
      await finish(world, faults, clients, finalSteps(clients));
      await playQuietPhase(world);
      await world.audits?.finish();
    },
    judge: () => {
      watchers.end();
      const unknown = world.violation === null ? judge(world, recorder, watchers) : null;
      // This check comes last, so that `strict-serializable` is reported only for bugs that the other checks have
      // missed.
      if (world.violation === null) clients.judgeTransactions();
      return unknown;
    },
    close: () => clients.close(),
  });
}

function finalSteps(clients: Clients): readonly FinalStep[] {
  return [
    {
      begin: () => {
        let isRead = false;
        clients.readAll(() => (isRead = true));
        return () => isRead && clients.open === 0;
      },
      failure: 'not every key could be read after healing',
    },
    {
      begin: () => {
        let isDrained = false;
        clients.drain(() => (isDrained = true));
        return () => isDrained;
      },
      failure: 'leases did not end, or a watch did not catch up, after healing',
    },
  ];
}

async function playWithPasswords(world: StoreWorld, run: SimulatedLoad): Promise<ClusterRunResult<Plan>> {
  const restoreScrypt = installInstantScrypt();
  try {
    return await play(world, run);
  } finally {
    restoreScrypt();
  }
}

/** Checks the history. Returns the reason if the run has no verdict, and otherwise null. */
function judge(world: StoreWorld, recorder: Recorder, watchers: NodeWatchers): string | null {
  const why = checkOrderedKeys(world, recorder, watchers);
  if (world.violation !== null) return null;
  let clockReadings = 0;
  const history = readHistory(
    recorder.events.filter((event) => !isOfKeys(event)),
    kv,
  );
  const result = checkHistory(history, kv, {
    timeLimit: CHECKER_EFFORT,
    explainTimeLimit: CHECKER_EFFORT,
    memoryLimit: CHECKER_BYTES,
    now: () => clockReadings++,
  });
  if (result.verdict === 'invalid') {
    const sentences = result.partitions.flatMap(({ explanation }) => explanation?.sentence ?? []);
    world.violate('linearizability', sentences.join('; '));
    return null;
  }
  if (result.verdict === 'unknown' && result.reason !== 'no-success')
    return `the history could not be judged (${result.reason ?? ''})`;
  return why ?? whyInconclusive(world.exercised);
}

/** Checks what happened to ordered keys. */
function checkOrderedKeys(
  world: StoreWorld,
  { events }: Recorder,
  { watchLogs }: NodeWatchers,
): string | null {
  const { faults, durationMs, limits } = world.plan;
  const rates = faults.map((fault) => (fault.type === 'clock-rate' ? fault.rate : 1));
  const clocks = { rate: Math.max(1, ...rates), faults: [], healedAt: durationMs * 1e6 };
  const mayHaveCompacted = limits?.historyMs !== undefined || limits?.historyBytes !== undefined;
  const results = checkKeys({ history: events, watchLogs, clocks, mayHaveCompacted });
  if (results === null) return null;
  world.exercised.leaseEnds += results.leaseEnds;
  const [first] = results.violations;
  if (first !== undefined) world.violate(first.check, first.sentence);
  return first === undefined ? (results.reason ?? null) : null;
}
