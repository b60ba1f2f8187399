import { drawLevels, h, levelFacts } from '../../page/index.ts';
import type { PictureData, TransactionsData } from '../data.ts';
import * as format from './format.ts';
import { makeSummary } from './header.ts';
import type { Model } from './model.ts';

const unknownReasons: Readonly<Record<string, string>> = {
  'nothing-committed': 'no transaction committed',
  'no-processes':
    'this level depends on sessions, but the history does not name the process of every transaction',
  'no-invocations': 'this level depends on real-time order, but the history lacks invocations',
};

/** The verdict on a history of transactions, the key figures, and the grid of levels. */
export function makeIsolationHeader(data: PictureData, transactions: TransactionsData): HTMLElement {
  const { stats, isolation, processCount } = transactions;
  const outcomes = (['ok', 'fail', 'info'] as const)
    .filter((outcome) => stats[outcome] > 0)
    .map((outcome) => `${format.count(stats[outcome])} ${outcome}`);
  const size = [
    format.plural(stats.transactions, 'transaction') +
      (outcomes.length === 0 ? '' : ` (${outcomes.join(', ')})`),
    ...(processCount === 0 ? [] : [format.plural(processCount, 'process', 'processes')]),
    format.plural(stats.keys, 'key'),
  ];
  const summary = makeSummary(data, `Isolation ${isolation}`, reason(data, transactions), [
    ...levelFacts(transactions),
    ['History', size.join(', ')],
    [
      'Checked',
      `${format.plural(stats.dependencies, 'dependency', 'dependencies')} in ${format.duration(data.elapsed)}`,
    ],
  ]);
  return h('div', { class: 'with-levels' }, summary, drawLevels(transactions));
}

/**
 * Creates a notice about the transactions that the timeline omits. Returns undefined if the timeline shows the whole
 * history.
 */
export function makeExcerptNotice({ count, data: { transactions } }: Model): HTMLElement | undefined {
  if (transactions === undefined || count === transactions.stats.transactions) return undefined;
  const around =
    transactions.examples.length === 0 ? ' and the last' : ', the last, and those around the anomalies';
  return h(
    'p',
    { class: 'excerpt' },
    `This page holds ${format.count(count)} of the ${format.count(transactions.stats.transactions)} transactions: the first${around}. The check covered all of them.`,
  );
}

function reason(data: PictureData, { isolation, proved, examples, forbidden }: TransactionsData): string {
  if (data.verdict === 'unknown')
    return `No verdict: ${unknownReasons[data.reason ?? ''] ?? 'too little is known'}.`;
  if (data.verdict === 'valid') {
    return proved
      ? `Proved: the history satisfies ${isolation}.`
      : `No violation found of ${isolation}. This is not a proof, because the history does not determine the order of some writes.`;
  }
  const names = [...new Set(examples.slice(0, forbidden).map(({ name }) => name))];
  const more = names.length > 4 ? ` and ${names.length - 4} more` : '';
  return `The history violates ${isolation}: ${names.slice(0, 4).join(', ')}${more}.`;
}
