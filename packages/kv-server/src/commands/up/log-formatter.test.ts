import { describe, expect, it } from 'vitest';

import { LogFormatter } from './log-formatter.ts';

const VOTERS = { voters: ['n1', 'n2', 'n3'], learners: [], outgoing: [], target: null, addresses: {} };

function formatted(...lines: readonly (readonly [node: string, fields: object])[]): string[] {
  const formatter = new LogFormatter();
  return lines.flatMap(([node, fields]) => {
    const found = formatter.format(
      node,
      JSON.stringify({ level: 'info', time: 5, node, msg: 'raft', ...fields }),
    );
    return found === null ? [] : [`${found.node} ${found.text}`];
  });
}

describe('LogFormatter', () => {
  it('shows a warning about a refused origin, but hides other warnings about clients', () => {
    const warning = (code: string) =>
      ['n1', { level: 'warn', component: 'clients', code, msg: code }] as const;
    expect(formatted(warning('1002'), warning('origin_refused'))).toEqual(['n1 origin_refused']);
  });

  it('describes an election in sentences', () => {
    const role = (node: string, name: string, term: number, leader: string | null = null) =>
      [node, { event: { type: 'role', role: name, term, leader } }] as const;
    const voted = (node: string, candidate: string) =>
      [node, { event: { type: 'voted', term: 2, candidate } }] as const;
    expect(
      formatted(
        role('n1', 'pre-candidate', 1),
        role('n1', 'candidate', 2),
        voted('n1', 'n1'),
        role('n2', 'follower', 2),
        voted('n2', 'n1'),
        role('n1', 'leader', 2, 'n1'),
        role('n2', 'follower', 2, 'n1'),
        ['n1', { event: { type: 'configuration', index: 2, configuration: VOTERS } }],
        ['n2', { event: { type: 'configuration', index: 2, configuration: VOTERS } }],
        role('n1', 'follower', 2),
      ),
    ).toEqual([
      'n1 has no leader and asks for pre-votes',
      'n1 starts an election in term 2',
      'n2 votes for n1 in term 2',
      'n1 is the leader of term 2',
      'n2 follows n1 in term 2',
      'n1 says that the members are n1, n2, n3',
      'n1 is not the leader any more',
    ]);
  });

  it('describes membership changes', () => {
    const change = (configuration: object) =>
      [
        'n1',
        { event: { type: 'configuration', index: 3, configuration: { ...VOTERS, ...configuration } } },
      ] as const;
    expect(
      formatted(
        ['n1', { event: { type: 'role', role: 'leader', term: 1, leader: 'n1' } }],
        change({ learners: ['n4'] }),
        change({ voters: ['n1', 'n2', 'n3', 'n4'], outgoing: ['n1', 'n2', 'n3'] }),
      ).slice(1),
    ).toEqual([
      'n1 says that the members are n1, n2, n3, and without a vote n4',
      'n1 changes the members from n1, n2, n3 to n1, n2, n3, n4',
    ]);
  });

  it('shows each server message only once, and omits noise', () => {
    const waits =
      'waits for all initial members (n1, n2) to start the cluster: 127.0.0.1:7501 cannot be reached';
    expect(
      formatted(
        ['n1', { msg: 'starting' }],
        ['n1', { msg: 'serving' }],
        ['n1', { msg: waits }],
        ['n1', { msg: `${waits} either` }],
        ['n1', { level: 'warn', component: 'peers', msg: 'n2: n2 cannot be reached' }],
        ['n1', { level: 'fatal', msg: 'the server could not start', err: { message: 'listen EADDRINUSE' } }],
        ['n1', { msg: 'stopping', reason: 'SIGTERM' }],
        ['n2', { msg: 'stopping', reason: 'this node was removed from its cluster' }],
      ),
    ).toEqual([
      'n1 starts',
      'n1 waits for all initial members (n1, n2) to start the cluster',
      'n1 the server could not start: listen EADDRINUSE',
      'n1 stops',
      'n2 stops: this node was removed from its cluster',
    ]);
  });

  it.each(['', 'Error: what?', '{"half', 'null', '{"msg":5}'])('ignores the line %j', (line) => {
    expect(new LogFormatter().format('n1', line)).toBe(null);
  });
});
