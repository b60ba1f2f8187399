import type { HistoryEvent } from '../history/event.ts';
import { findInconclusiveReasons, type RunRequirements } from './efficacy.ts';
import { checkInvariants } from './invariants.ts';
import { checkLinearizability, type LinearizabilityOptions, type ModelName } from './linearizability.ts';
import type { NodeLog } from './node-log.ts';
import { countOperations } from './operations.ts';
import type { ClockSample, FinalState, Results, Verdict } from './results.ts';
import { checkKeys, type KeysResults } from './revisions/check-keys.ts';
import type { Clocks } from './revisions/leases.ts';
import { countElections, findFaults, findRecoveries, findLeaderTerms } from './timeline.ts';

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

/** Runs all checkers on the records of a run and combines their verdicts. */
export function checkRun(material: RunCheckInput, options: LinearizabilityOptions = {}): Results {
  const { history, logs, clocks, model, demands, hasRaftLogs, troubles, ending } = material;
  const linearizability = checkLinearizability(history, model, options);
  const invariants = checkInvariants(logs, ending);
  const faults = findFaults(history);
  const reigns = findLeaderTerms(history);
  // By default, servers compact revisions older than five minutes.
  const isForgetful = (history.at(-1)?.time ?? 0) > 240e9;
  const keys = checkKeys({ history, clocks: clocksIn(faults), isForgetful });
  const facts = {
    operations: countOperations(history),
    ...countElections(logs, reigns),
    reigns,
    faults,
  };
  const missing = ending?.missing.map((what) => `the cluster did not recover completely: ${what}`) ?? [];
  const reasons = [...troubles, ...missing, ...findInconclusiveReasons(facts, demands, history)];
  if (hasRaftLogs && invariants.verdict === 'unknown') reasons.push('no node logged any Raft events');
  return {
    ...conclude(linearizability, invariants, keys, reasons),
    linearizability,
    ...(keys === null ? {} : { keys }),
    invariants,
    ...facts,
    recoveries: findRecoveries(history.filter(needsMajority), faults.windows),
    clocks,
  };
}

/** Watches and some range reads are served by any live node, so they do not show recovery. */
function needsMajority({ f }: HistoryEvent): boolean {
  return f !== 'watch' && f !== 'range';
}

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
  linearizability: Results['linearizability'],
  invariants: Results['invariants'],
  keys: KeysResults | null,
  doubts: readonly string[],
): { verdict: Verdict; reasons: string[] } {
  const violations = [
    ...linearizability.anomalies.map(({ sentence }) => `not linearizable: ${sentence}`),
    ...invariants.violations.map(
      ({ invariant, sentence }) => `violated invariant (${invariant}): ${sentence}`,
    ),
    ...(keys?.violations.map(({ check, sentence }) => `wrong ${check}: ${sentence}.`) ?? []),
  ];
  if (linearizability.verdict === 'invalid' && linearizability.anomalies.length === 0)
    violations.unshift('not linearizable');
  if (violations.length > 0) return { verdict: 'invalid', reasons: [...violations, ...doubts] };
  const reasons = [...doubts];
  if (linearizability.verdict === 'unknown')
    reasons.unshift(`linearizability is undecided: ${linearizability.reason ?? 'no reason given'}`);
  if (keys?.verdict === 'unknown') reasons.unshift(keys.reason ?? 'the revisions could not be checked');
  return { verdict: reasons.length > 0 ? 'unknown' : 'valid', reasons };
}
