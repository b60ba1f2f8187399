import { h } from './dom.ts';

type Status = 'proved' | 'no-violation-found' | 'violated' | 'unknown';

/** The results of a transaction check for the isolation levels, which are identified by name. */
export interface Levels {
  /** The level that was requested. */
  readonly isolation: string;
  readonly levels: Readonly<Record<string, Status>>;
  readonly violated: readonly string[];
  readonly holds: readonly string[];
}

const COLUMNS = ['plain', 'strong session', 'strong (real time)'];

/**
 * Each level in the grid implies the levels above it and to its left. The causal row has no plain entry, because causal
 * consistency includes session order.
 */
const ROWS: readonly (readonly [name: string, ...levels: (string | undefined)[]])[] = [
  row('read-uncommitted'),
  row('read-committed'),
  row('read-atomic'),
  ['causal', undefined, 'causal', 'strong-causal'],
  row('snapshot-isolation'),
  row('repeatable-read'),
  ['serializable', 'serializable', 'strong-session-serializable', 'strict-serializable'],
];

const WORDS: Readonly<Record<Status, readonly [sign: string, words: string]>> = {
  proved: ['✓', 'proved'],
  'no-violation-found': ['○', 'no violation found'],
  violated: ['✕', 'violated'],
  unknown: ['?', 'unknown'],
};

function row(base: string): readonly [string, ...string[]] {
  return [base.replace('-', ' '), base, `strong-session-${base}`, `strong-${base}`];
}

/** All levels in a grid, from the weakest at the top left to the strongest at the bottom right. */
export function drawLevels({ isolation, levels }: Levels): HTMLElement {
  const cell = (level: string | undefined): HTMLElement => {
    const status = level === undefined ? undefined : levels[level];
    if (level === undefined || status === undefined) return h('td');
    const [sign, words] = WORDS[status];
    return h(
      'td',
      { class: `level-${status}${level === isolation ? ' asked' : ''}`, title: level },
      h('span', { attributes: { 'aria-hidden': 'true' } }, `${sign}\u00a0`),
      words,
      level === isolation && h('span', { class: 'visually-hidden' }, ', the level that was checked'),
    );
  };
  const head = (scope: string, text: string): HTMLElement => h('th', { attributes: { scope } }, text);
  return h(
    'table',
    { class: 'levels' },
    h(
      'caption',
      { class: 'hint' },
      `Levels grow stronger downward and to the right. The frame marks ${isolation}.`,
    ),
    h('thead', {}, h('tr', {}, h('td'), ...COLUMNS.map((name) => head('col', name)))),
    h('tbody', {}, ...ROWS.map(([name, ...cells]) => h('tr', {}, head('row', name), ...cells.map(cell)))),
  );
}

/** The strongest levels that hold and the weakest that are violated, as named facts. */
export function levelFacts({ holds, violated }: Levels): (readonly [name: string, text: string])[] {
  return [
    ['Strongest that hold', holds.join(', ') || 'none'],
    ['Weakest violated', violated.join(', ') || 'none'],
  ];
}
