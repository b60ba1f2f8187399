import { Order, partsOf } from '../levels.ts';
import type { Anomaly, TestMistake } from '../result.ts';
import type { TransactionHistory } from '../transaction-history.ts';
import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import { nameOf, show } from './words.ts';

/** Errors after which a client cannot know the outcome. A timeout while waiting for a lock is a certain failure. */
const INDEFINITE =
  /time[ds]?[ _-]?out|deadline|connection.{0,20}(?:reset|closed|lost|terminated)|ECONNRESET|EPIPE|broken pipe|socket|unknown|indeterminate|ambiguous/i;

export const NOTHING_COMMITTED: TestMistake = {
  type: 'nothing-committed',
  sentence:
    'No transaction committed, so the history says nothing about the database. Check the errors that the client recorded.',
};

export const NO_DEPENDENCIES: TestMistake = {
  type: 'no-dependencies',
  sentence:
    'No transaction read or overwrote what another wrote, so the history says little. Use fewer keys, and read them.',
};

/**
 * Finds signs that a violation was caused by the test rather than the database. The history cannot prove such a
 * mistake, so these signs never change a verdict.
 */
export function suspectMistakes(
  analysis: Analysis,
  anomalies: readonly Anomaly[],
  time: TransactionHistory['time'],
): TestMistake[] {
  const restsOnOrder = anomalies.some(({ violates }) =>
    violates.some((level) => partsOf(level).order === Order.realtime),
  );
  return [
    keyNotEmpty(analysis),
    timeoutAsFail(analysis),
    restsOnOrder ? linesOutOfOrder(analysis, time) : undefined,
  ].filter((mistake) => mistake !== undefined);
}

/**
 * Looks for lines that are not in the order of their times. Only completions are compared, because a process may read
 * the clock some time before it records an invocation.
 */
function linesOutOfOrder(
  { table, precedence }: Analysis,
  time: TransactionHistory['time'],
): TestMistake | undefined {
  if (time === undefined) return undefined;
  const end = table.return.data;
  const row = precedence.inTime.findIndex(
    (before, later) =>
      before !== NONE && table.outcome.data[later] === Outcome.ok && time(end[later]!) < time(end[before]!),
  );
  if (row === NONE) return undefined;
  return {
    type: 'lines-out-of-order',
    sentence:
      `Line ${table.at(row).line} has an earlier timestamp than line ${table.at(precedence.inTime[row]!).line}. ` +
      'The checker takes real-time order from the order of the lines, so if you joined several files, sort their events by time.',
  };
}

function timeoutAsFail({ table, findings }: Analysis): TestMistake | undefined {
  for (const { first } of findings.of('aborted')) {
    const row = table.row.data[first]!;
    const error = table.error.get(row) ?? '';
    if (!INDEFINITE.test(error) || /\block/i.test(error)) continue;
    return {
      type: 'timeout-as-fail',
      sentence:
        `${nameOf(table.at(row))} is recorded as fail with the error ${show(error)}, but its write was read. ` +
        'A transaction may commit after a timeout or a lost connection: record it as info.',
    };
  }
  return undefined;
}

function keyNotEmpty(analysis: Analysis): TestMistake | undefined {
  const { table } = analysis;
  const read = readOfEarlierData(analysis);
  if (read === undefined) return undefined;
  const [, key, value] = table.stepAt(read);
  const start = table.initial === null ? 'empty' : `at ${show(table.initial)}`;
  const remedy =
    table.model === 'rw-register' ? ' If all registers start at that value, pass it with --initial.' : '';
  return {
    type: 'key-not-empty',
    sentence:
      `Key ${show(key)} seems not to have started ${start}: ${nameOf(table.at(table.row.data[read]!))} read ${show(value)}, ` +
      `which the test had not written. Remove the data of earlier runs, or record the first writes too.${value === null ? '' : remedy}`,
  };
}

/**
 * Finds a read that suggests data from an earlier run: either garbage that is older than the test's own writes, or any
 * value that was read before the first write to its key began.
 */
function readOfEarlierData({ table, findings, lists }: Analysis): number | undefined {
  const [call, end, rows, keys] = [table.call.data, table.return.data, table.row.data, table.key.data];
  const firstCall = new Float64Array(table.keys.length).fill(Infinity);
  const firstCommit = firstCall.slice();
  for (let step = 0; step < table.row.length; step++) {
    if (table.isWrite.data[step] === 0) continue;
    const [row, key] = [rows[step]!, keys[step]!];
    firstCall[key] = Math.min(firstCall[key]!, call[row]!);
    if (table.outcome.data[row] === Outcome.ok) firstCommit[key] = Math.min(firstCommit[key]!, end[row]!);
  }
  const garbage = findings
    .of('garbage')
    .find(({ read, first }) =>
      lists === undefined ? table.idOf(rows[read]!) < firstCommit[keys[read]!]! : first === 0,
    );
  if (garbage !== undefined) return garbage.read;
  for (let step = 0; step < table.row.length; step++) {
    const isEmpty =
      lists === undefined
        ? table.value[step] === null || table.value[step] === table.initial
        : table.list.data[step] === NONE;
    if (table.isWrite.data[step] === 0 && !isEmpty && end[rows[step]!]! < firstCall[keys[step]!]!)
      return step;
  }
  return undefined;
}
