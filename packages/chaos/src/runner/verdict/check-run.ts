import { checkersOf } from '../checkers/checkers-of.ts';
import { ChaosError } from '../../errors.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import { warn } from '../../util/unknown-names.ts';
import { besideCheckers } from '../workloads/beside-transactions.ts';
import { builtInWorkload } from '../workloads/resolve-workload.ts';
import { describeViolation } from './describe-findings.ts';
import { findInconclusiveReasons, type RunRequirements } from './efficacy.ts';
import { HistoryCheck } from './history-check.ts';
import type { HistoryTally } from './history-tally.ts';
import { checkInvariants } from './invariants.ts';
import {
  checkerOfModel,
  toLinearizability,
  type LinearizabilityOptions,
  type ModelName,
} from './linearizability.ts';
import type { NodeLog } from './node-log.ts';
import type { CheckReport, ClockSample, FinalState, Results, Verdict } from './results.ts';
import { checkKeysIn, type KeysResults } from '../workloads/ordered-keys/checker/check-keys.ts';
import type { Clocks } from '../workloads/ordered-keys/checker/leases.ts';
import { judgeRules } from './rules/judge-rules.ts';
import { countElections, findFaults, findLeaderTerms } from './timeline.ts';

/** The trouble of a run that was ended by its signal. */
export const INTERRUPTED = 'the run was interrupted';

/** The trouble of a history whose end, or some other part, is missing. */
export const TRUNCATED = 'the history is truncated: some of its events are missing';

export interface RunCheckInput {
  readonly history: readonly HistoryEvent[];
  readonly logs: readonly NodeLog[];
  readonly clocks: readonly ClockSample[];
  readonly model: ModelName;
  readonly demands: RunRequirements;
  /** Whether the nodes log the events of Raft; otherwise nothing is concluded from their silence. */
  readonly hasRaftLogs: boolean;
  /** Problems of the run itself, which make it inconclusive. */
  readonly troubles: readonly string[];
  /** How the cluster was left, where that is known. */
  readonly ending?: FinalState | undefined;
}

/**
 * Runs all checkers on the records of a run and combines their verdicts. A history that names its built-in workload is
 * judged by the checkers of that one, and any other by `model`.
 */
export function checkRun(material: RunCheckInput, options: LinearizabilityOptions = {}): Results {
  const { history, model } = material;
  const run = history[0] && noteOf(history[0])?.run;
  const workload = run?.options && builtInWorkload(run.workload, run.options);
  if (run !== undefined && workload === undefined)
    warn(
      `checkRun() judges by the model ${model}, and not by the checkers of this run; analyzeRun() can use those`,
    );
  const checkers =
    workload === undefined || workload.storeModel !== undefined
      ? [checkerOfModel(workload?.storeModel ?? model, Infinity)]
      : checkersOf(workload);
  const hasBeside = history.some((event) => event.process !== 'nemesis' && event.beside === true);
  try {
    const check = new HistoryCheck(
      checkers,
      options,
      besideCheckers(hasBeside ? ['list-append'] : []),
      workload?.rules,
    );
    for (const event of history) check.observe(event);
    const { tally } = check;
    return concludeRun({
      ...material,
      tally,
      checks: check.finishNow(),
      rules: check.finishRules(),
      troubles: [...new Set([...material.troubles, ...(tally.end?.troubles ?? [])])],
      ending: material.ending ?? tally.end?.ending,
      keysHistory: history,
      wasStopped: tally.end?.wasStopped ?? false,
    });
  } catch (error) {
    // The checkers are built in, so the mistake is in the history, and their own error tells it best.
    throw error instanceof ChaosError && error.code === 'bad_test' ? (error.cause ?? error) : error;
  }
}

export interface RunFindings extends Omit<RunCheckInput, 'history' | 'model'> {
  readonly tally: HistoryTally;
  readonly checks: readonly CheckReport[];
  /** The reports of the workload's part in the rules. */
  readonly rules?: readonly CheckReport[];
  /** The history, if the run has workloads of ordered keys. It is iterated more than once. */
  readonly keysHistory: Iterable<HistoryEvent>;
  /** Set if the run ended at a violation, so that it owes no further faults or operations. */
  readonly wasStopped?: boolean;
}

/** Adds the rules and the checks of ordered keys and of the nodes' logs to those of the workload, and combines the verdicts. */
export function concludeRun(findings: RunFindings): Results {
  const { tally, checks, logs, clocks, demands, hasRaftLogs, troubles, ending, wasStopped } = findings;
  const invariants = checkInvariants(logs, ending);
  const faults = findFaults(tally.nemesisEvents);
  const reigns = findLeaderTerms(tally.nemesisEvents, tally.last.time);
  // By default, servers compact revisions older than five minutes.
  const isForgetful = tally.last.time > 240e9;
  const keys = checkKeysIn(findings.keysHistory, { clocks: clocksIn(faults), isForgetful });
  const facts = { operations: tally.operations(), ...countElections(logs, reigns), reigns, faults };
  const missing = ending?.missing.map((what) => `the cluster did not recover completely: ${what}`) ?? [];
  const ruled = judgeRules(tally, facts, findings.rules ?? []);
  const all = [...checks, ...(ruled.rules ?? [])];
  const endedEarly = wasStopped === true || troubles.includes(INTERRUPTED);
  const doubts = [
    ...new Set([...(isTruncated(tally, endedEarly) ? [TRUNCATED] : []), ...troubles, ...missing]),
  ];
  if (wasStopped !== true)
    doubts.push(...findInconclusiveReasons(facts, demands, (f) => tally.mostCommonError(f)));
  else if (all.every(({ verdict }) => verdict !== 'invalid'))
    doubts.push('the run was stopped early, at a violation that this check does not find');
  if (hasRaftLogs && invariants.verdict === 'unknown') doubts.push('no node logged any Raft events');
  return {
    ...conclude(all, invariants, keys, doubts),
    checks,
    ...ruled,
    linearizability: toLinearizability(checks.find(({ model }) => model !== undefined) ?? NO_MODEL),
    ...(keys === null ? {} : { keys }),
    invariants,
    ...facts,
    // A run that ends early does not wait for the recovery from its last faults.
    recoveries: tally
      .recoveries(faults.windows)
      .filter(({ milliseconds }) => !endedEarly || milliseconds !== null),
    clocks,
  };
}

function isTruncated({ run, end, events, phases }: HistoryTally, endedEarly: boolean): boolean {
  if (run !== undefined || end !== undefined) return run === undefined || end?.events !== events.main - 1;
  // Older releases wrote no last note, but began this phase in every run that did not end early.
  return phases.has('set-up') && !phases.has('last look') && !endedEarly;
}

const NO_MODEL = { model: 'none', verdict: 'valid', violations: [] } as const;

/** A fault is recorded only once its effect is observed, so it may have begun this much earlier. */
const NOTICED_NS = 5e9;

/** How far the clocks of a run can be trusted. */
function clocksIn({ windows }: Results['faults']): Clocks {
  const held = windows.filter(({ status }) => status !== 'skipped');
  const faults = held
    .filter(({ kind }) => kind.startsWith('clock'))
    .map(({ from, to }) => ({ from: from - NOTICED_NS, to: to ?? Infinity }));
  return { rate: 1.05, faults, healedAt: Math.max(0, ...held.map(({ to }) => to ?? Infinity)) };
}

/** Invalid beats unknown beats valid. */
function conclude(
  checks: readonly CheckReport[],
  invariants: Results['invariants'],
  keys: KeysResults | null,
  doubts: readonly string[],
): { verdict: Verdict; reasons: string[] } {
  const violations = [
    ...checks.flatMap(violationsOf),
    ...invariants.violations.map(
      ({ invariant, sentence }) => `violated invariant (${invariant}): ${sentence}`,
    ),
    ...(keys?.violations.map(({ check, sentence }) => `wrong ${check}: ${sentence}.`) ?? []),
  ];
  if (violations.length > 0) return { verdict: 'invalid', reasons: [...violations, ...doubts] };
  const undecided = checks
    .filter(({ verdict }) => verdict === 'unknown')
    .map(({ name, model, reason = 'no reason given' }) => {
      return `${model === undefined ? name : 'linearizability'} is undecided: ${reason}`;
    });
  if (keys?.verdict === 'unknown') undecided.unshift(keys.reason ?? 'the revisions could not be checked');
  const reasons = [...undecided, ...doubts];
  return { verdict: reasons.length > 0 ? 'unknown' : 'valid', reasons };
}

function violationsOf({ name, model, verdict, violations, reason }: CheckReport): string[] {
  if (verdict !== 'invalid') return [];
  const label = model === undefined ? name : 'not linearizable';
  if (violations.length > 0) return violations.map((one) => `${label}: ${describeViolation(one)}`);
  return [model === undefined ? `${name}: ${reason ?? 'the history is invalid'}` : label];
}
