import { describe, expect, it } from 'vitest';

import { judgeInvariants } from '../../../runner/verdict/invariants.ts';
import type { InvariantViolation, Verdict } from '../../../runner/verdict/results.ts';
import { findInLogs } from './invariants.ts';
import { parseNodeLog, type NodeLog } from './node-log.ts';

function checkInvariants(logs: readonly NodeLog[]): {
  verdict: Verdict;
  violations: readonly InvariantViolation[];
} {
  const findings = findInLogs(logs);
  return { verdict: judgeInvariants(findings).verdict, violations: findings.violations };
}

const started = (term: number, votedFor: string | null) => ({
  type: 'started',
  term,
  votedFor,
  last: 0,
  snapshot: 0,
});
const voted = (term: number, candidate: string) => ({ type: 'voted', term, candidate });
const role = (name: string, term: number, leader: string | null) => ({
  type: 'role',
  role: name,
  term,
  leader,
});
/** The events that a node logs when it wins an election. */
const wins = (term: number, leader: string) => [
  role('candidate', term, null),
  voted(term, leader),
  role('leader', term, leader),
];
const snapshotTaken = (term: number) => ({ type: 'snapshot-taken', index: 9, term });

const members = (index: number, ...voters: string[]) => ({
  type: 'configuration',
  index,
  configuration: { voters },
});
/** The environment logs this event, not the node. */
const EMPTIED = { type: 'emptied' };

function log(node: string, ...events: object[]) {
  const lines = events.map((event, time) =>
    JSON.stringify(
      event === EMPTIED ? { time, node, msg: 'emptied' } : { level: 30, time, msg: 'raft', node, event },
    ),
  );
  return parseNodeLog(node, lines.join('\n'));
}

describe('checkInvariants', () => {
  it('finds nothing wrong with an ordinary log', () => {
    const logs = [
      log(
        'n1',
        started(0, null),
        role('candidate', 1, null),
        voted(1, 'n1'),
        role('leader', 1, 'n1'),
        snapshotTaken(1),
        role('follower', 2, 'n2'),
      ),
      log(
        'n2',
        started(0, null),
        voted(1, 'n1'),
        role('follower', 1, 'n1'),
        started(1, 'n1'),
        role('candidate', 2, null),
        voted(2, 'n2'),
        role('leader', 2, 'n2'),
        snapshotTaken(1),
      ),
    ];
    expect(checkInvariants(logs)).toEqual({ verdict: 'valid', violations: [] });
  });

  it('gives the verdict unknown for logs without Raft events', () => {
    expect(checkInvariants([log('n1'), log('n2')]).verdict).toBe('unknown');
  });

  it('finds two leaders in one term, even if only a follower logged one of them', () => {
    const logs = [
      log('n1', role('leader', 3, 'n1')),
      log('n2', role('candidate', 3, null), role('follower', 3, 'n3')),
    ];
    const { verdict, violations } = checkInvariants(logs);
    expect(verdict).toBe('invalid');
    expect(violations).toEqual([
      {
        invariant: 'one leader per term',
        sentence: 'n1 and n3 were both leader in term 3',
        nodes: ['n1', 'n3'],
        term: 3,
      },
    ]);
  });

  it('finds a vote that a node forgot or changed across a restart', () => {
    const incarnation = [started(0, null), voted(4, 'n1'), role('follower', 4, 'n1')];
    expect(checkInvariants([log('n2', ...incarnation, started(4, null))]).violations).toMatchObject([
      {
        invariant: 'votes are remembered',
        sentence: 'n2 voted for n1 in term 4, but after its restart remembered no vote in that term',
      },
    ]);
    expect(checkInvariants([log('n2', ...incarnation, started(4, 'n5'))]).violations).toMatchObject([
      { sentence: expect.stringContaining('remembered a vote for n5') as string },
    ]);
    expect(checkInvariants([log('n2', ...incarnation, started(5, null))]).verdict).toBe('valid');
  });

  it('does not treat a vote as binding if a crash may have undone it before it was sent', () => {
    expect(
      checkInvariants([log('n2', started(0, null), voted(4, 'n1'), started(3, null), voted(4, 'n5'))])
        .verdict,
    ).toBe('valid');
  });

  it('finds two votes in one term, with or without a restart in between', () => {
    expect(checkInvariants([log('n2', voted(4, 'n1'), voted(4, 'n3'))]).violations).toMatchObject([
      { invariant: 'one vote per term', sentence: 'n2 voted for n1 and for n3 in term 4' },
    ]);
    const { violations } = checkInvariants([
      log('n2', voted(4, 'n1'), role('follower', 4, 'n1'), started(3, null), voted(4, 'n3')),
    ]);
    expect(violations.map(({ invariant }) => invariant)).toEqual([
      'terms never decrease',
      'one vote per term',
    ]);
  });

  it('accepts a vote that is logged after the node has moved on to a later term', () => {
    const late = log(
      'n2',
      role('follower', 7, null),
      role('follower', 8, null),
      voted(7, 'n1'),
      voted(8, 'n3'),
    );
    expect(checkInvariants([late]).verdict).toBe('valid');
  });

  it('finds a term that decreased', () => {
    expect(
      checkInvariants([log('n2', role('follower', 7, 'n1'), role('follower', 6, 'n3'))]).violations,
    ).toMatchObject([
      { invariant: 'terms never decrease', sentence: 'n2 was in term 7, and later in term 6' },
    ]);
  });
});

describe('checkInvariants, when nodes join and leave', () => {
  const LATE = 'n2..k3f9x2ab';

  it('treats a node whose data were deleted as a new member', () => {
    const before = [started(0, null), voted(4, 'n1'), role('follower', 4, 'n1')];
    const after = [started(0, null), role('follower', 4, 'n1'), voted(4, 'n3'), ...wins(5, LATE)];
    const others = log('n1', role('follower', 5, LATE));
    expect(checkInvariants([log('n2', ...before, EMPTIED, ...after), others]).violations).toEqual([]);
    const { violations } = checkInvariants([log('n2', ...before, ...after)]);
    expect(violations.map(({ invariant }) => invariant)).toContain('terms never decrease');
  });

  it('finds a member id that was used by two data directories', () => {
    const twice = log('n2', started(0, null), ...wins(4, 'n2'), EMPTIED, role('leader', 6, 'n2'));
    expect(checkInvariants([twice]).violations).toMatchObject([
      { invariant: 'ids are never reused', nodes: ['n2'], term: 6 },
    ]);
    const again = log('n2', role('leader', 4, 'n2'), started(4, 'n2'), ...wins(6, 'n2'));
    expect(checkInvariants([again]).verdict).toBe('valid');
  });

  it('finds nodes that do not agree on who the members are', () => {
    const one = log('n1', members(3, 'n1', 'n2'), members(8, 'n1', 'n2', 'n3'), members(12, 'n1', 'n2'));
    const other = log('n2', members(3, 'n1', 'n2'), members(8, 'n1', 'n2', 'n4'), members(12, 'n1', 'n2'));
    expect(checkInvariants([one, other]).violations).toMatchObject([
      { invariant: 'members are agreed on', nodes: ['n1', 'n2'] },
    ]);
  });

  it('does not require agreement on a configuration that may be uncommitted or was truncated', () => {
    const agreed = log('n1', members(3, 'n1', 'n2'), members(9, 'n1'), members(12, 'n1', 'n2'));
    const own = [members(3, 'n1', 'n2'), members(9, 'n2')];
    const undone = { type: 'truncated', term: 5, from: 9, through: 9 };
    const later = [members(12, 'n1', 'n2'), members(15, 'n1')];
    const restarted = { ...started(5, null), last: 8 };
    const installed = { type: 'snapshot-installed', index: 12, term: 5 };
    for (const log2 of [
      own,
      [...own, undone, ...later],
      [...own, restarted, ...later],
      [...own, installed, ...later],
    ])
      expect(checkInvariants([agreed, log('n2', ...log2)]).violations).toEqual([]);
    expect(checkInvariants([agreed, log('n2', ...own, ...later)]).verdict).toBe('invalid');
  });

  it('finds nodes that have the same applied index but different states', () => {
    const findings = findInLogs([log('n1', started(0, null))]);
    const states = [
      { node: 'n1', member: 'n1', applied: 9, hash: 'a' },
      { node: 'n2', member: LATE, applied: 9, hash: 'a' },
      { node: 'n3', member: 'n3', applied: 8, hash: 'b' },
    ];
    expect(judgeInvariants(findings, { states, missing: [] }).verdict).toBe('valid');
    const differs = { node: 'n4', member: 'n4', applied: 9, hash: 'c' };
    expect(judgeInvariants(findings, { states: [...states, differs], missing: [] }).violations).toMatchObject(
      [{ invariant: 'equal state', nodes: ['n1', 'n4'] }],
    );
  });
});

describe('parseNodeLog', () => {
  it('reads only the complete Raft events of the given node', () => {
    const raft = (node: string) => JSON.stringify({ msg: 'raft', node, event: voted(1, 'n1') });
    const text = [
      '{"msg":"listening","node":"n1"}',
      raft('n9'),
      `2026-01-01T00:00:00Z ${raft('n1')}`,
      raft('n1').slice(0, 40),
      'warning: "raft" is not JSON',
    ].join('\n');
    expect(parseNodeLog('n1', text).events).toHaveLength(1);
  });
});
