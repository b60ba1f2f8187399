import { describe, expect, it } from 'vitest';

import { row, running } from '../../testing/table-rows.ts';
import { layOut, layOutText, wrap, type Size, type View } from './frame.ts';

const view: View = {
  rows: [running('n1', 9), running('n2', 9), row('n3', { kind: 'starting' })],
  chosen: 'n2',
  title: 'events',
  lines: ['n1 stands for election in term 2', 'n2 votes for n1 in term 2', 'n1 LEADS in term 2'],
  note: 'n3 starts',
  hints: ['? help', 'q quit', 'a add'],
};

const textsOf = (size: Size, shown = view): string[] => layOut(shown, size).map(({ text }) => text.trimEnd());

describe('layOut', () => {
  it('shows the nodes, the events, the result of the last key press, and the key hints', () => {
    expect(textsOf({ columns: 50, rows: 16 })).toEqual([
      '  node  role      term  leader  last  commit',
      '  n1    leader       2  n1         9       9',
      '> n2    follower     2  n1         9       9',
      '  n3    starts',
      '-- events ----------------------------------------',
      'n1 stands for election in term 2',
      'n2 votes for n1 in term 2',
      'n1 LEADS in term 2',
      '',
      '',
      '',
      '',
      '',
      '',
      'n3 starts',
      '? help  q quit  a add',
    ]);
  });

  it('shows only the latest events if the window is small', () => {
    expect(textsOf({ columns: 24, rows: 9 })).toEqual([
      '  node  role      term',
      '  n1    leader       2',
      '> n2    follower     2',
      '  n3    starts',
      'n2 votes for n1 in term',
      '  2',
      'n1 LEADS in term 2',
      'n3 starts',
      '? help  q quit  a add',
    ]);
  });

  it('fits into a window of any size', () => {
    const rows = Array.from({ length: 15 }, (_, at) => running(`n${at + 1}`, 1_000_000 * at));
    const long = {
      ...view,
      rows,
      lines: ['x'.repeat(500), 'many words '.repeat(50)],
      note: 'no '.repeat(200),
    };
    for (const chosen of ['n1', 'n8', 'n15'])
      for (const columns of [1, 2, 15, 40, 80, 130])
        for (let height = 1; height < 40; height++) {
          const lines = layOut({ ...long, chosen }, { columns, rows: height });
          const widest = Math.max(...lines.map(({ text }) => text.length));
          const isInSight = lines.some(({ style }) => style === 'chosen') || height < 2;
          const fits = lines.length === height && widest <= columns && isInSight;
          if (!fits) expect.fail(`${columns}x${height} with ${chosen} chosen`);
        }
  });

  it('cuts or pads a text to the size of the window', () => {
    expect(layOutText(['one', 'two'], { columns: 2, rows: 3 }).map(({ text }) => text)).toEqual([
      'on',
      'tw',
      '',
    ]);
  });
});

describe('wrap', () => {
  it('breaks lines between words, and inside words that are too long', () => {
    expect(wrap('one two three', 8)).toEqual(['one two', '  three']);
    expect(wrap('abcdefghijkl', 5)).toEqual(['abcde', '  fgh', '  ijk', '  l']);
    expect(wrap('', 5)).toEqual([]);
  });
});
