import { nameOf, show } from '../isolation/explain/words.ts';
import type { IsolationLevel } from '../isolation/levels.ts';
import type { Anomaly, IsolationResult } from '../isolation/result.ts';
import type { Scalar, Step, Transaction } from '../isolation/transaction.ts';
import { count } from '../report.ts';

/** If a transaction has more steps than this, only its steps on the keys of the anomaly are shown. */
const SHOWN_STEPS = 6;
const MAX_STEPS = 20;
/** A cycle can be as long as the history. At most this many of its transactions and edges are shown. */
const MAX_ROWS = 20;

const REASONS: Readonly<Record<NonNullable<IsolationResult['reason']>, string>> = {
  'nothing-committed': 'no transaction committed',
  'no-processes':
    'this level depends on sessions, but the history does not name the process of every transaction',
  'no-invocations': 'this level depends on real-time order, but the history lacks invocations',
};

/** Formats the result as lines of text for a terminal. The first line is printed after the verdict. */
export function describeIsolation(result: IsolationResult): string[] {
  const { stats, violated, holds, mistakes, anomalies, allowed, isolation } = result;
  const withStatus = (level: IsolationLevel): string =>
    `${level} (${result.levels[level] === 'proved' ? 'proved' : 'no violation found'})`;
  return [
    headline(result),
    `  ${count(stats.transactions, 'transaction')} (${stats.ok} ok, ${stats.fail} failed, ${stats.info} of unknown ` +
      `outcome) on ${count(stats.keys, 'key')}, checked in ${(stats.elapsed / 1_000).toFixed(2)} s`,
    ...(violated.length > 0 ? [`  Weakest levels violated:    ${violated.join(', ')}`] : []),
    ...(holds.length + violated.length > 0
      ? [`  Strongest levels that hold: ${holds.map(withStatus).join(', ') || 'none'}`]
      : []),
    ...section(
      'The test may be at fault:',
      mistakes.map(({ sentence }) => `- ${sentence}`),
    ),
    ...anomalies.flatMap(describeAnomaly),
    ...section(
      `Also found, and allowed by ${isolation}:`,
      allowed.map((each) => `- ${title(each)}: ${listNames(each.transactions)}; ${forbiddenBy(each)}`),
    ),
  ];
}

function headline({ verdict, reason, proved, isolation }: IsolationResult): string {
  if (verdict === 'invalid') return `${isolation} is violated`;
  if (verdict === 'unknown')
    return `${isolation} cannot be judged${reason === undefined ? '' : `: ${REASONS[reason]}`}`;
  return proved
    ? `${isolation} holds (proved)`
    : `no violation found of ${isolation} (not proved: the history does not determine the order of some writes)`;
}

function section(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : ['', heading, ...lines.map((line) => (line === '' ? '' : `  ${line}`))];
}

function listNames(transactions: readonly Transaction[]): string {
  const rest = transactions.length > MAX_ROWS ? [`and ${transactions.length - MAX_ROWS} more`] : [];
  return [...transactions.slice(0, MAX_ROWS).map(nameOf), ...rest].join(', ');
}

function title({ type, name, count: times = 1 }: Anomaly): string {
  const names = name === type.replaceAll('-', ' ') ? type : `${type} (${name})`;
  return times > 1 ? `${names}, ${times} times` : names;
}

function forbiddenBy({ violates }: Anomaly): string {
  return `violates ${violates.join(', ')}${violates.includes('strict-serializable') ? '' : ' and stronger levels'}`;
}

function describeAnomaly(anomaly: Anomaly): string[] {
  const { sentence, transactions, cycle = [] } = anomaly;
  const keys = new Set([anomaly.key, ...cycle.map(({ key }) => key)]);
  return section(`${title(anomaly)}: ${forbiddenBy(anomaly)}`, [
    sentence,
    ...columns(transactions, 'transaction', (each) => [introduce(each), describeSteps(each, keys)]),
    ...columns(cycle, 'edge', (edge) => [`T${edge.from} -${edge.type}-> T${edge.to}`, edge.sentence]),
  ]);
}

function columns<T>(
  items: readonly T[],
  noun: string,
  describe: (item: T) => readonly [string, string],
): string[] {
  const rows = items.slice(0, MAX_ROWS).map(describe);
  const width = rows.reduce((widest, [first]) => Math.max(widest, first.length), 0);
  const lines = rows.map(([first, second]) => `${first.padEnd(width)}  ${second}`);
  if (items.length > MAX_ROWS)
    lines.push(`and ${count(items.length - MAX_ROWS, `more ${noun}`)}; --json lists them all`);
  return lines.length === 0 ? [] : ['', ...lines];
}

function introduce({ id, process, outcome, line, commit }: Transaction): string {
  const facts = [
    ...(process === undefined ? [] : [`process ${process}`]),
    `line ${line}`,
    ...(outcome === 'ok' ? [] : [outcome === 'fail' ? 'failed' : 'outcome unknown']),
    ...(commit === undefined ? [] : [`commit ${commit}`]),
  ];
  return `T${id} (${facts.join(', ')})`;
}

function describeSteps({ steps, outcome }: Transaction, keys: ReadonlySet<Scalar | undefined>): string {
  const relevant = steps.length > SHOWN_STEPS ? steps.filter(([, key]) => keys.has(key)) : steps;
  const shown = (relevant.length > 0 ? relevant : steps).slice(0, MAX_STEPS);
  const rest = shown.length < steps.length ? ` and ${count(steps.length - shown.length, 'other step')}` : '';
  return `${shown.map((step) => describeStep(step, outcome === 'ok')).join(' ')}${rest}`;
}

function describeStep([f, key, value]: Step, isOk: boolean): string {
  if (f === 'r' && !isOk) return `[r ${show(key)} ?]`;
  return `[${f} ${show(key)} ${value === null ? 'null' : show(value)}]`;
}
