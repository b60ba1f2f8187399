import { describe, expect, it } from 'vitest';

import { row, running } from '../../testing/table-rows.ts';
import { Display } from './display.ts';
import { formatTable, type Row } from './table.ts';

const rows = (last: number): Row[] => [
  running('n1', last),
  running('n2', last),
  row('n3', { kind: 'ended', exitCode: 74 }),
];

describe('Display', () => {
  it('prints a line whenever something has changed', () => {
    let text = '';
    const display = new Display((more) => (text += more));
    for (const last of [9, 9, 10]) display.show(rows(last));
    expect(text.split('\n')).toEqual([
      'n1 leader term=2 last=9 commit=9 applied=9 | n2 follower term=2 last=9 commit=9 applied=9 | n3 exited with code 74',
      'n1 leader term=2 last=10 commit=10 applied=10 | n2 follower term=2 last=10 commit=10 applied=10 | n3 exited with code 74',
      '',
    ]);
  });
});

describe('formatTable', () => {
  it('shows each node and the position of its log', () => {
    expect(formatTable(rows(9), 100)).toEqual([
      'node  role      term  leader  last  commit  applied  snapshot  keys  clients',
      'n1    leader       2  n1         9       9        9         0     1  http://127.0.0.1:7400',
      'n2    follower     2  n1         9       9        9         0     1  http://127.0.0.1:7401',
      'n3    exited with code 74',
    ]);
  });

  it('omits columns that do not fit, and truncates the remaining text', () => {
    expect(formatTable(rows(9), 40)[1]).toBe('n1    leader       2  n1         9');
    expect(formatTable(rows(9), 9)).toEqual(['node', 'n1', 'n2', 'n3    exi']);
  });

  it('shows the progress of a node that does not vote yet', () => {
    const peer = { id: 'n4', match: 50, state: 'replicate', recentlyActive: true } as const;
    const roleOfLast = (...table: Row[]): string | undefined => formatTable(table, 40).at(-1)?.slice(6, 22);
    const leader = running('n1', 200, { peers: [peer] });
    expect(roleOfLast(leader, running('n4', 50))).toMatch(/^learner 25 % /);
    const sending = running('n1', 200, { peers: [{ ...peer, state: 'snapshot' }] });
    expect(roleOfLast(sending, running('n4', 0))).toMatch(/^gets a snapshot /);
    expect(roleOfLast(running('n1', 200), running('n4', 50))).toMatch(/^no member /);
  });

  it('shows the leader of the latest term as the leader', () => {
    const left = running('n2', 3, { role: 'leader', term: 1, voters: ['n2'] });
    expect(formatTable([left, running('n1', 9)], 40)[2]).toContain('leader ');
  });

  it.each([
    [{ kind: 'starting' }, 'starts'],
    [{ kind: 'waiting' }, 'waits for the others'],
    [{ kind: 'silent' }, 'no response'],
    [{ kind: 'stopping' }, 'stops'],
    [{ kind: 'ended', exitCode: 0 }, 'stopped'],
    [{ kind: 'ended', exitCode: null }, 'killed'],
  ] as const)('shows the state %o as "%s"', (state, expected) => {
    expect(formatTable([row('n1', state)], 80)[1]).toBe(`n1    ${expected}`);
  });
});
