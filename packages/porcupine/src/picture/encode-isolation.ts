import type { Anomaly, IsolationResult } from '../isolation/result.ts';
import type { TransactionHistory } from '../isolation/transaction-history.ts';
import { NONE, Outcome } from '../isolation/transaction-table.ts';
import type { TransactionTable } from '../isolation/transaction-table.ts';
import { makeExample } from '../page/example.ts';
import type { Example } from '../page/example.ts';
import { plural } from '../page/format.ts';
import { describeStep, MOST_STEPS, withRest } from '../page/steps.ts';
import { encodeAnnotations } from './annotations.ts';
import { Clock } from './clock.ts';
import { STEP_SEPARATOR, UNRECORDED_LENGTH } from './data.ts';
import type { OperationColumns, PictureData } from './data.ts';
import { excerptOf } from './excerpt.ts';
import { annotateNemesis } from './nemesis.ts';
import { clip } from './words.ts';

export interface IsolationPictureOptions {
  /** Default: the name of the model. */
  readonly title?: string | undefined;
}

/** Once the text of a transaction has reached this length, no more steps are added to it. */
const LONGEST_TEXT = 400;

/** Everything that the page shows of a history of transactions, as plain data. */
export function encodeIsolationPicture(
  { table, nemesis, time }: TransactionHistory,
  result: IsolationResult,
  { title = result.model }: IsolationPictureOptions = {},
): PictureData {
  const { isolation, levels, violated, holds, proved, stats } = result;
  const examples = [...result.anomalies, ...result.allowed].map(exampleOf);
  const named = examples.flatMap(({ transactions }) => transactions.map(({ id }) => id));
  const { rows, gaps } = excerptOf(table, named);
  const sessions = sessionsOf(table, rows);
  const operations = encodeTransactions(table, rows, sessions);
  const points = new Set([...operations.call, ...operations.return.filter((point) => point !== null)]);
  const clock =
    time === undefined
      ? undefined
      : new Clock(
          [...points].sort((a, b) => a - b),
          time,
        );
  const annotations = [
    ...annotateNemesis(nemesis).map((one) => ({
      ...one,
      label: clip(one.label),
      detail: clip(one.detail ?? ''),
    })),
    ...gaps.map(({ after, count }) => ({
      from: after,
      kind: 'left out',
      label: `${plural(count, 'transaction')} left out`,
    })),
  ];
  return {
    title,
    model: result.model,
    verdict: result.verdict,
    reason: result.reason ?? null,
    elapsed: stats.elapsed,
    operations,
    partitions: [],
    states: [],
    annotations: encodeAnnotations(annotations, clock),
    times: clock?.times ?? null,
    transactions: {
      isolation,
      levels,
      violated,
      holds,
      proved,
      stats,
      examples,
      forbidden: result.anomalies.length,
      mistakes: result.mistakes.map(({ sentence }) => sentence),
      processCount: table.processes.length,
      processes: sessions.map((session) =>
        session === NONE ? null : clip(String(table.processes[session])),
      ),
      errors: Object.fromEntries(
        rows.flatMap((row, number) => (table.error.has(row) ? [[number, clip(table.error.get(row)!)]] : [])),
      ),
    },
  };
}

function exampleOf(anomaly: Anomaly): Example {
  const transactions = anomaly.transactions.map((one) => ({ ...one, place: `line ${one.line}` }));
  return makeExample({ ...anomaly, transactions });
}

/** Returns the sessions of these rows in the order of their lanes. Processes with numeric names come first. */
function sessionsOf({ session, processes }: TransactionTable, rows: readonly number[]): number[] {
  const rank = (number: number): number => {
    const process = processes[number];
    return typeof process === 'number' ? process : Number.MAX_SAFE_INTEGER;
  };
  return [...new Set(rows.map((row) => session.data[row]!))].sort((a, b) => rank(a) - rank(b) || a - b);
}

function encodeTransactions(
  table: TransactionTable,
  rows: readonly number[],
  sessions: readonly number[],
): OperationColumns {
  const lanes = new Map(sessions.map((session, lane) => [session, lane]));
  const ids = rows.map((row) => table.idOf(row));
  const writes = (row: number): boolean =>
    table.isWrite.data.subarray(table.firstStep.data[row], table.firstStep.data[row + 1]).includes(1);
  return {
    count: rows.length,
    id: ids,
    process: rows.map((row) => lanes.get(table.session.data[row]!)!),
    type: rows.map((row) => (writes(row) ? 1 : 0)),
    partition: rows.map(() => -1),
    outcome: rows.map((row) => table.outcome.data[row]!),
    call: ids,
    return: rows.map((row) => {
      if (table.call.data[row] === NONE) return table.idOf(row) + UNRECORDED_LENGTH;
      return table.outcome.data[row] === Outcome.info ? null : table.return.data[row]!;
    }),
    text: [...rows.keys()],
    types: [
      { name: 'read-only', readOnly: true },
      { name: 'writing', readOnly: false },
    ],
    texts: rows.map((row) => `T${table.idOf(row)}: ${describeSteps(table, row).join(STEP_SEPARATOR)}`),
    inferred: {},
  };
}

function describeSteps(table: TransactionTable, row: number): readonly string[] {
  const first = table.firstStep.data[row]!;
  const total = table.firstStep.data[row + 1]! - first;
  const isOk = table.outcome.data[row] === Outcome.ok;
  const texts: string[] = [];
  for (
    let step = first, size = 0;
    step < first + Math.min(total, MOST_STEPS) && size < LONGEST_TEXT;
    step++
  ) {
    // Avoid `stepAt` for a list. It would copy the whole list, although only a few elements are shown.
    const list = table.lists[table.list.data[step]!];
    const text =
      list === undefined
        ? describeStep(table.stepAt(step), { isOk })
        : describeStep(['r', table.keys[list.key], list.elements], {
            isOk,
            length: table.value[step] as number,
          });
    texts.push(text);
    size += text.length;
  }
  return withRest(texts, total);
}
