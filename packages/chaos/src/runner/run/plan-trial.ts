// A trial repeats the beginning of a failed run, with at most some restarts. It has no fault that uses an aid, so a bug that
// needs a power loss or a jump of the clock cannot show in it.
import { startTimeoutOf } from '../compat/experiment-fields.ts';
import { phaseOf } from '../compat/stored/phases.ts';
import { removesNodes, type Effect } from '../history/effects.ts';
import type { FaultRecord, HistoryEvent } from '../history/event.ts';
import { hasReason } from '../history/reason.ts';
import type { ScheduledFault } from '../nemesis/fault-plan.ts';
import { gracefulStop } from '../nemesis/faults/deployments.ts';
import { kill } from '../nemesis/faults/kill.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import type { Results } from '../verdict/results.ts';
import { builtInFinal, builtInOptions } from '../workloads/built-in.ts';
import { builtInWorkload, resolveWorkload } from '../workloads/resolve-workload.ts';
import type { Workload } from '../workloads/workload.ts';
import type { Experiment } from './experiment.ts';
import type { RunOutcome } from './run-experiment.ts';
import { START_TIMEOUT_MS } from './run.ts';

/** `data`: an answer was wrong, or a write was lost. `service`: the system did not start, crashed, refused or hung. */
export type Symptom = 'data' | 'service';

/**
 * How long the clients work before the restarts. An aid may refuse a call that comes late, as in a compaction. Late wrong answers
 * are nearly always bugs, whose verdict should not wait.
 */
const WORK_MS = { least: 3000, data: 15_000, service: 120_000 };
/** How inexactly a history dates the start of a failure. */
const MARGIN_MS = 2000;
const RESTART_MS = 500;
const MOST_DOWN_MS = 5000;
const LEAST_PATIENCE_MS = 5000;
/** This many failures in a row, up to the end of a run, are not the work of one fault. */
const LASTING_FAILURES = 3;
const RESTARTING: readonly Effect[] = ['restarts', 'restarts-in-turn'];
const GRACEFUL: readonly Effect[] = ['shuts-down', 'restarts-in-turn'];
/** A final check judges a whole run, and the former name of the start's timeout would override that of the trial. */
const OMITTED = ['finalCheck', 'windUp', 'leaderTimeoutMs'];

/** The clients work until the moment at which the run began to fail. Then nodes restart in turn, since recovery has code of its own. */
export function planTrial(
  experiment: Experiment,
  failed: RunOutcome | undefined,
  symptoms: readonly Symptom[],
): Experiment {
  const onset = failed === undefined ? 0 : findOnset(failed);
  const isLong = symptoms.includes('service') && !hasReason(failed?.results.causes, 'needs_operator');
  const workMs = Math.min(
    Math.max((onset - startOfWork(failed?.folder.history() ?? [])) / 1e6 + MARGIN_MS, WORK_MS.least),
    isLong ? WORK_MS.service : WORK_MS.data,
  );
  const mayKill = experiment.nemesis?.names.includes(kill.name) === true;
  const windows = (mayKill ? (failed?.results.faults.windows ?? []) : []).filter(
    (fault) => fault.status !== 'skipped' && (removesNodes(fault.effects ?? []) || has(fault, RESTARTING)),
  );
  // A loss is dated by its write, which may come long before the restart.
  const last =
    windows.findLast(({ from }) => from <= onset + MARGIN_MS * 1e6) ??
    (symptoms.includes('data') ? windows[0] : undefined);
  const faults = last === undefined ? [] : restartsLike(last, workMs, isLong && experiment.nodes.length > 1);
  const timeLimitSeconds = ((faults.at(-1)?.stopMs ?? workMs) + RESTART_MS) / 1000;
  const plan = { seed: experiment.seed, nodes: ['any'], timeLimitSeconds, faults, leftOut: [] };
  const { minOperations = 0, timeLimitSeconds: seconds = Infinity } = failed?.experiment ?? {};
  // In so short a run, restarts would cost more operations than the test allows.
  const omitted = faults.length === 0 ? OMITTED : [...OMITTED, 'availability'];
  const kept = Object.entries(experiment).filter(([name]) => !omitted.includes(name));
  return {
    ...(Object.fromEntries(kept) as unknown as Experiment),
    nemesis: { ...nemesis({ plan }), facilities: experiment.nemesis?.facilities ?? [] },
    timeLimitSeconds,
    isOpenEnded: false,
    quietMs: MARGIN_MS,
    startTimeoutMs: startTimeoutOf(experiment) ?? START_TIMEOUT_MS,
    minOperations: Math.floor(minOperations * Math.min(1, workMs / 1000 / seconds)),
  };
}

/** A trial that fails should do so soon. This one waits a few times as long as the system has needed to start or to recover. */
export function withLessPatience(trial: Experiment, { results, folder }: RunOutcome): Experiment {
  const neededMs = [
    startOfWork(folder.history()) / 1e6,
    ...results.recoveries.map((one) => one.milliseconds ?? 0),
  ];
  const patienceMs = Math.ceil(Math.max(LEAST_PATIENCE_MS, 3 * Math.max(...neededMs)));
  const workload = resolveWorkload(trial);
  return {
    ...trial,
    startTimeoutMs: Math.min(trial.startTimeoutMs ?? Infinity, patienceMs),
    workload: workload === undefined ? trial.workload : convergingWithin(workload, LEAST_PATIENCE_MS),
  };
}

/** A time that the test has chosen stays, as do its own checkers and final operations. */
function convergingWithin(workload: Workload, convergenceMs: number): Workload {
  const options = builtInOptions(workload);
  const isDefault = options !== undefined && !('convergenceMs' in options);
  if (
    !isDefault ||
    workload.final !== builtInFinal(workload) ||
    (workload.convergenceMs ?? 0) <= convergenceMs
  )
    return workload;
  const {
    checker,
    rules = [],
    final,
  } = builtInWorkload(workload.name, { ...options, convergenceMs }) ?? workload;
  return { ...workload, checker, rules, convergenceMs, ...(final !== undefined && { final }) };
}

/** `lags`: the nodes stay away as long as they did, so that they have as much to catch up on. */
function restartsLike(
  fault: Results['faults']['windows'][number],
  fromMs: number,
  lags: boolean,
): ScheduledFault[] {
  const lastedMs = Math.min(((fault.to ?? Infinity) - fault.from) / 1e6, MOST_DOWN_MS);
  const downMs = Math.max(RESTART_MS, lags ? lastedMs : 0);
  const { name: kind } = has(fault, GRACEFUL) ? gracefulStop : kill;
  return fault.nodes.map((node, at) => {
    const action = { kind, target: { prefer: 'anybody', draw: 0, node } };
    const startMs = fromMs + at * (downMs + RESTART_MS);
    return { id: `f${at + 1}`, startMs, stopMs: startMs + downMs, action };
  });
}

function has({ effects = [] }: FaultRecord, some: readonly Effect[]): boolean {
  return some.some((effect) => effects.includes(effect));
}

/** The time of the first violation, or that from which a node never again performed some kind of operation. */
function findOnset({ results, folder }: RunOutcome): number {
  const failures = new Map<string, { since: number; count: number }>();
  for (const event of folder.history()) {
    if (event.process === 'nemesis' || event.type === 'invoke') continue;
    const key = `${event.node} ${event.f}`;
    const { since = event.time, count = 0 } = failures.get(key) ?? {};
    if (event.type === 'ok') failures.delete(key);
    else failures.set(key, { since, count: count + 1 });
  }
  const lasting = [...failures.values()].filter(({ count }) => count >= LASTING_FAILURES);
  const violation = (results.firstViolationSeconds ?? Infinity) * 1e9;
  const onset = Math.min(violation, ...lasting.map(({ since }) => since));
  return onset < Infinity ? onset : 0;
}

function startOfWork(history: Iterable<HistoryEvent>): number {
  for (const event of history) if (phaseOf(event) === 'main') return event.time;
  return 0;
}
