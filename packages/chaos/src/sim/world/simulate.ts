import { checkHistory, kv, readHistory } from '@seaworthy/porcupine';

import { checkKeys } from '../../check/revisions/check-keys.ts';
import { isOfKeys } from '../../history/event.ts';
import { Recorder } from '../../history/recorder.ts';
import { FeatureRun } from '../features/feature-run.ts';
import type { Features, Plan, RunResult } from '../plan.ts';
import { SafetyChecker } from '../safety/safety-checker.ts';
import { Clients } from './clients.ts';
import { FaultInjector } from './fault-injector.ts';
import { finish } from './finish.ts';
import { installInstantScrypt } from './instant-scrypt.ts';
import { NodeWatchers } from './node-watchers.ts';
import { yieldToNode } from './scheduler.ts';
import { World, type InvariantChecker } from './world.ts';

export interface SimulateOptions {
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
  readonly watch?: InvariantChecker;
  /** Called now and then, when virtual time has passed. */
  readonly onProgress?: () => void;
}

/**
 * The checker's budget, in readings of its clock, after which the verdict is unknown. It measures effort, not
 * time.
 */
const CHECKER_EFFORT = 20_000;
const CHECKER_BYTES = 256 * 1024 * 1024;

/** Runs a plan to its end or to its first violation. */
export async function simulate(plan: Plan, options: SimulateOptions = {}): Promise<RunResult> {
  const { watch = new SafetyChecker(), trace, onProgress } = options;
  // A run creates thousands of expected errors, whose stack traces are costly and never read.
  const { stackTraceLimit } = Error;
  if (trace === undefined) Error.stackTraceLimit = 0;
  try {
    const world = new World({ plan, checker: watch, trace, onProgress });
    return await (plan.features === undefined ? play(world) : playFeatures(world, plan.features));
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

async function play(world: World): Promise<RunResult> {
  const { plan } = world;
  const recorder = new Recorder(null, () => BigInt(Math.round(world.scheduler.nowMs * 1e6)));
  const clients = new Clients(world, recorder);
  const faults = new FaultInjector(world);
  const watchers = new NodeWatchers(world, recorder);
  const uninstall = world.connections?.install();
  try {
    for (const node of world.nodes) node.start();
    clients.start();
    if (plan.keysLoad !== undefined) watchers.start();
    faults.schedule(plan.faults);
    await world.run(plan.durationMs);
    if (world.violation === null) await finish(world, faults, clients);
    watchers.end();
    const unknown = world.violation === null ? judge(world, recorder, watchers) : null;
    // Last, so that this property names only what the other checks have missed.
    if (world.violation === null) clients.judgeTransactions();
    return resultOf(world, world.violation === null ? unknown : null);
  } finally {
    world.endTrace();
    clients.close();
    await yieldToNode();
    await uninstall?.();
  }
}

async function playFeatures(world: World, features: Features): Promise<RunResult> {
  const run = new FeatureRun(world, features, () => world.replaceChecker(new SafetyChecker()));
  const faults = new FaultInjector(world);
  const restoreScrypt = installInstantScrypt();
  const uninstall = world.connections?.install();
  try {
    for (const node of world.nodes) node.start();
    run.start();
    faults.schedule(world.plan.faults);
    await world.run(world.plan.durationMs);
    if (world.violation === null) await run.finish(faults);
    return resultOf(world, null);
  } finally {
    world.endTrace();
    run.close();
    await yieldToNode();
    await uninstall?.();
    restoreScrypt();
  }
}

/** `unknown`: why there is no verdict, if there is none. */
function resultOf(world: World, unknown: string | null): RunResult {
  return {
    plan: world.plan,
    verdict: world.violation !== null ? 'invalid' : unknown === null ? 'valid' : 'unknown',
    reason: unknown,
    violation: world.violation,
    exercised: { ...world.exercised },
    met: [...world.faultPhases].sort(),
    traceHash: world.traceHash,
    steps: world.steps,
    virtualMs: world.scheduler.nowMs,
  };
}

/** Checks the history. Says why there is no verdict, if there is none. */
function judge(world: World, recorder: Recorder, watchers: NodeWatchers): string | null {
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
  if (result.verdict === 'unknown') return `the history could not be judged (${result.reason ?? ''})`;
  return why ?? whyInconclusive(world);
}

/** Checks what happened to ordered keys. */
function checkOrderedKeys(
  world: World,
  { events }: Recorder,
  { watchLogs: tellings }: NodeWatchers,
): string | null {
  const { faults, durationMs, limits } = world.plan;
  const rates = faults.map((fault) => (fault.type === 'clock-rate' ? fault.rate : 1));
  const clocks = { rate: Math.max(1, ...rates), faults: [], healedAt: durationMs * 1e6 };
  const isForgetful = limits?.historyMs !== undefined || limits?.historyBytes !== undefined;
  const results = checkKeys({ history: events, tellings, clocks, isForgetful });
  if (results === null) return null;
  world.exercised.leaseEnds += results.leaseEnds;
  const [first] = results.violations;
  if (first !== undefined) world.violate(first.check, first.sentence);
  return first === undefined ? (results.reason ?? null) : null;
}

function whyInconclusive({ exercised }: World): string | null {
  if (exercised.operations === 0) return 'no operation succeeded';
  const { elections, truncations, snapshotsInstalled, configurations, recoveries } = exercised;
  const met = elections > 1 || truncations + snapshotsInstalled + configurations + recoveries > 0;
  return met ? null : 'the run met no election but the first, no truncation, snapshot, change or recovery';
}
