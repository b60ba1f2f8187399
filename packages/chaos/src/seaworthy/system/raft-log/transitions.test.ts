import { expect, it } from 'vitest';

import type { RaftEvent } from './node-log.ts';
import { checkTransitions } from './transitions.ts';

const role = (name: string, term: number, leader: string | null = null): RaftEvent => ({
  type: 'role',
  role: name,
  term,
  leader,
});
const started = (term: number): RaftEvent => ({
  type: 'started',
  term,
  votedFor: null,
  last: 0,
  snapshot: 0,
});
const voted = (term: number, candidate = 'n1'): RaftEvent => ({ type: 'voted', term, candidate });

const told = (...events: RaftEvent[]): string[] =>
  checkTransitions({ node: 'n1', events }).map(({ sentence }) => sentence);

it('the check of transitions allows a node to be elected, deposed and restarted', () => {
  expect(
    told(
      started(0),
      role('pre-candidate', 0),
      role('candidate', 1),
      voted(1),
      role('leader', 1, 'n1'),
      role('follower', 3, 'n2'),
      { type: 'truncated', term: 3, from: 4 },
      started(3),
      role('pre-candidate', 3),
      role('follower', 3, 'n2'),
    ),
  ).toEqual([]);
});

it.each<[string, RaftEvent[]]>([
  ['n1, while follower in term 2, became leader in term 2', [started(2), role('leader', 2, 'n1')]],
  [
    'n1, while candidate in term 1, became leader before its vote for itself was durable',
    [started(0), role('candidate', 1), role('leader', 1, 'n1')],
  ],
  [
    'n1, while candidate in term 1, became leader in term 2',
    [started(0), role('candidate', 1), voted(1), role('leader', 2, 'n1')],
  ],
  ['n1, while follower in term 4, became candidate in term 4', [started(4), role('candidate', 4)]],
  [
    'n1, while leader in term 1, removed entries of its own log',
    [
      started(0),
      role('candidate', 1),
      voted(1),
      role('leader', 1, 'n1'),
      { type: 'truncated', term: 1, from: 1 },
    ],
  ],
])('the check of transitions reports that %s', (sentence, events) => {
  expect(told(...events)).toEqual([sentence]);
});
