import { hasEffect } from '../../runner/history/fault-record.ts';
import type { KeysResults } from '../../runner/verdict/keys-results.ts';
import type { CheckReport } from '../../runner/verdict/results.ts';
import type { RunChecker } from '../../runner/verdict/store-checkers.ts';
import type { RunView } from '../../runner/view/run-view.ts';
import { checkKeysIn } from './checker/check-keys.ts';
import type { Clocks } from './checker/leases.ts';

/** Checks the operations on ordered keys of a run, if it has any. */
export const orderedKeysChecker: RunChecker = ({ history, view }) => {
  // Return early if all events belong to the main workload. A long history would otherwise be read from its files for
  // nothing.
  if (view.events.all === view.events.main) return { reports: [] };
  // By default, servers compact revisions older than five minutes.
  const mayHaveCompacted = view.last.time > 240e9;
  const keys = checkKeysIn(history, { clocks: clocksIn(view), mayHaveCompacted });
  return keys === null ? { reports: [] } : { reports: [reportOnKeys(keys)], details: { keys } };
};

function reportOnKeys(keys: KeysResults): CheckReport {
  const { verdict, reason, operations, revisions } = keys;
  const violations = keys.violations.map(({ check, sentence, operations: indices }) => ({
    sentence: `wrong ${check}: ${sentence}.`,
    operations: indices,
  }));
  return {
    name: 'ordered keys',
    verdict,
    counts: { operations, revisions },
    ...(reason === undefined ? {} : { reason }),
    violations,
  };
}

/** A fault is recorded only once its effect is observed, so it may have begun this much earlier. */
const NOTICED_NS = 5e9;

/** How far the clocks of a run can be trusted. */
function clocksIn({ faults: { all } }: RunView): Clocks {
  const held = all.filter(({ status }) => status !== 'skipped');
  const faults = held
    .filter((fault) => hasEffect(fault, 'moves-clocks'))
    .map(({ from, to }) => ({ from: from - NOTICED_NS, to: to ?? Infinity }));
  return { rate: 1.05, faults, healedAt: Math.max(0, ...held.map(({ to }) => to ?? Infinity)) };
}
