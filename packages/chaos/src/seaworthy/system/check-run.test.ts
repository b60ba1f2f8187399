import { describe, expect, it } from 'vitest';

import type { FaultRecord, HistoryEvent } from '../../runner/history/event.ts';
import { validate } from '../../runner/history/reader.ts';
import { checkRun, type RunCheckInput } from './check-run.ts';

const SECOND = 1e9;

function history(...events: readonly (readonly [number, object])[]): HistoryEvent[] {
  return validate(
    events.map(([seconds, event], at) => ({ line: at + 1, value: { time: seconds * SECOND, ...event } })),
  );
}

const put = (process: number, type: string, value: string) => ({ process, type, f: 'put', key: 'k', value });
const get = (process: number, type: string, value: string | null = null) => ({
  process,
  type,
  f: 'get',
  key: 'k',
  value,
});
const leader = (node: string, term: number) => ({
  process: 'nemesis',
  type: 'info',
  f: 'note',
  value: { kind: 'leader', node, term, description: `${node} leads` },
});
const fault = (f: 'start' | 'stop', id: string, more: Partial<FaultRecord> = {}) => ({
  process: 'nemesis',
  type: 'info',
  f,
  value: {
    id,
    kind: 'partition-leader',
    nodes: ['n1'],
    description: 'n1 cut off',
    status: 'installed',
    ...more,
  },
});

const good = history(
  [0, leader('n1', 1)],
  [1, put(0, 'invoke', 'a')],
  [2, put(0, 'ok', 'a')],
  [3, fault('start', 'f1')],
  [4, put(1, 'invoke', 'b')],
  [5, leader('n2', 2)],
  [6, put(1, 'info', 'b')],
  [7, fault('stop', 'f1', { measured: { cut: 8 } })],
  [7.5, get(0, 'invoke')],
  [7.75, get(0, 'ok', 'a')],
  [9, get(1, 'invoke')],
);

function joined(...parts: readonly (readonly HistoryEvent[])[]): HistoryEvent[] {
  return parts.flat().map((event, index) => ({ ...event, index }));
}

function run(events: readonly HistoryEvent[], more: Partial<RunCheckInput> = {}) {
  return checkRun({
    history: events,
    logs: [],
    clocks: [],
    model: 'kv',
    demands: { nemeses: ['partition-leader'], minOperations: 2 },
    hasRaftLogs: false,
    troubles: [],
    ...more,
  });
}

describe('the fields for single checks', () => {
  it('describe a valid run without logs or ordered keys', () => {
    const results = run(good);
    expect(results.linearizability).toEqual({
      verdict: 'valid',
      model: 'kv',
      operations: results.checks[0]?.counts?.['operations'],
      anomalies: [],
      milliseconds: results.checks[0]?.milliseconds,
    });
    expect([results.verdict, results.invariants]).toEqual(['valid', { verdict: 'unknown', violations: [] }]);
    expect(results).not.toHaveProperty('keys');
  });

  it('list the anomalies, and the nodes that violate an invariant', () => {
    const stale = history(
      [1, put(0, 'invoke', 'a')],
      [2, put(0, 'ok', 'a')],
      [3, get(0, 'invoke')],
      [4, get(0, 'ok')],
    );
    const states = ['n1', 'n2'].map((node) => ({ node, member: node, applied: 1, hash: node }));
    expect(run(stale, { ending: { states, missing: [] } })).toMatchObject({
      linearizability: { verdict: 'invalid', operations: 2, anomalies: [{ key: 'k', minimal: true }] },
      invariants: { verdict: 'invalid', violations: [{ invariant: 'equal state', nodes: ['n1', 'n2'] }] },
    });
  });
});

describe('checkRun', () => {
  it('judges a run valid if everything went well, and counts its operations', () => {
    const results = run(good);
    expect(results.reasons).toEqual([]);
    expect(results.verdict).toBe('valid');
    expect(results.operations).toEqual({
      ok: 2,
      fail: 0,
      info: 2,
      byFunction: { put: { ok: 1, fail: 0, info: 1 }, get: { ok: 1, fail: 0, info: 1 } },
    });
    expect(results.reigns).toEqual([
      { node: 'n1', term: 1, from: 0, to: 5 * SECOND },
      { node: 'n2', term: 2, from: 5 * SECOND, to: 9 * SECOND },
    ]);
    expect(results).toMatchObject({
      elections: 2,
      terms: 2,
      faults: { installed: 1, skipped: 0, indeterminate: 0 },
    });
    expect(results.faults.windows).toMatchObject([
      { id: 'f1', from: 3 * SECOND, to: 7 * SECOND, measured: { cut: 8 } },
    ]);
  });

  it('measures the recovery time up to the first successful write, not the first read', () => {
    const recovery = { faultId: 'f1', kind: 'partition-leader' };
    expect(run(good).recoveries).toEqual([{ ...recovery, milliseconds: null }]);
    const written = history([9.25, put(0, 'invoke', 'c')], [9.5, put(0, 'ok', 'c')]);
    expect(run(joined(good, written)).recoveries).toEqual([{ ...recovery, milliseconds: 2500 }]);
  });

  it('judges a run with a stale read invalid, and names the operations involved', () => {
    const stale = history(
      [1, put(0, 'invoke', 'a')],
      [2, put(0, 'ok', 'a')],
      [3, put(1, 'invoke', 'b')],
      [4, put(1, 'ok', 'b')],
      [5, get(2, 'invoke')],
      [6, get(2, 'ok', 'a')],
    );
    const results = run(stale);
    expect(results.verdict).toBe('invalid');
    expect(results.checks[0]?.violations).toMatchObject([{ key: 'k', minimal: true }]);
    expect(results.checks[0]?.violations[0]?.operations).toContain(4);
    expect(results.reasons[0]).toMatch(/not linearizable: process 2's read .* returned "a"/);
  });

  it('judges a run invalid if its nodes broke an invariant, whatever the clients saw', () => {
    const logs = [
      { node: 'n1', events: [{ type: 'role' as const, role: 'leader', term: 1, leader: 'n1' }] },
      { node: 'n2', events: [{ type: 'role' as const, role: 'leader', term: 1, leader: 'n2' }] },
    ];
    const results = run(good, { logs });
    expect(results.verdict).toBe('invalid');
    expect(results.reasons).toEqual([
      'violated invariant (one leader per term): n1 and n2 were both leader in term 1',
    ]);
  });

  it.each<[string, Partial<RunCheckInput>, RegExp]>([
    [
      'too few operations',
      { demands: { nemeses: [], minOperations: 50 } },
      /only 2 operations succeeded, but at least 50/,
    ],
    ['nodes that should log and do not', { hasRaftLogs: true }, /no node logged any/],
    ['trouble', { troubles: ['the run was interrupted'] }, /interrupted/],
  ])('gives the verdict unknown for an inconclusive run: %s', (_, more, reason) => {
    const results = run(good, more);
    expect(results.verdict).toBe('unknown');
    expect(results.reasons.join('\n')).toMatch(reason);
  });

  it('gives the verdict unknown if no fault took effect', () => {
    const skipped = good.map((event) =>
      event.process === 'nemesis' && event.f !== 'note'
        ? {
            ...event,
            value: { ...(event.value as FaultRecord), status: 'skipped' as const, reason: 'no tools' },
          }
        : event,
    );
    const results = run(skipped);
    expect(results.verdict).toBe('unknown');
    expect(results.reasons).toEqual([
      'no fault had a visible effect, so the cluster was not tested',
      'the requested fault partition-leader never took effect: no tools',
    ]);
    expect(results.recoveries).toEqual([]);
  });

  it.each<[string, string[], string[]]>([
    [
      'a kind that never came',
      ['partition-leader', 'kill'],
      ['kill never took effect: it was never injected'],
    ],
    ['a kind that only begins like another', ['partition-one'], ['partition-one never took effect']],
    [
      'a misspelt kind',
      ['puase'],
      ['puase never took effect: no fault of this kind was recorded (the nearest known one is "pause")'],
    ],
    ['each kind of a group', ['membership'], ['member-remove', 'member-replace', 'member-empty']],
    ['nothing more for a family that had a member', ['partition', 'member'], []],
  ])('checks that the requested faults took effect: %s', (_, nemeses, missed) => {
    const more = ['partition-one-way', 'member-add'].flatMap((kind) =>
      history([10, fault('start', kind, { kind })], [11, fault('stop', kind, { kind })]),
    );
    const { reasons } = run(joined(good, more), { demands: { nemeses, minOperations: 0 } });
    expect(reasons).toEqual(
      missed.map((text) => expect.stringContaining(`requested fault ${text}`) as string),
    );
  });

  it('requires a minimum number of successful operations, and always at least one', () => {
    const events = joined(good.slice(0, -1), history([10, get(5, 'invoke')], [11, get(5, 'fail')]));
    expect(run(events, { demands: { nemeses: [], minOperations: 3 } }).reasons).toEqual([
      'only 2 operations succeeded, but at least 3 are needed; if the system is that slow, lower --rate or --min-operations',
    ]);
    expect(run([], { demands: { nemeses: [], minOperations: 0 } }).reasons).toEqual([
      'no operation succeeded',
    ]);
  });

  it('counts a fault as having taken effect once there is evidence for it', () => {
    const seen = history(
      [1, fault('start', 'f1', { status: 'indeterminate', reason: 'no effect was observed' })],
      [2, fault('stop', 'f1', { evidence: '12 packets were dropped' })],
    );
    const [window] = run(seen).faults.windows;
    expect(window).toMatchObject({ status: 'installed', evidence: '12 packets were dropped' });
    expect(window).not.toHaveProperty('reason');
  });

  it('does not expect an election in a system whose primary keeps its role when it is cut off', () => {
    const measured = { keepsRole: true };
    const cut = history([10, fault('start', 'f1')], [11, fault('stop', 'f1', { measured })]);
    expect(
      run(
        joined(
          good.filter(({ process }) => process !== 'nemesis'),
          cut,
        ),
      ).reasons,
    ).toEqual([]);
  });

  it('gives the verdict unknown if the leader was cut off and no other leader was elected', () => {
    const results = run(good.filter((event) => !(event.process === 'nemesis' && event.f === 'note')));
    expect(results.reasons).toEqual(['the leader was partitioned away, but no other leader was elected']);
  });

  it('gives the verdict unknown if a leader that was cut off remained the leader', () => {
    const untouched = good.map((event) =>
      event.process === 'nemesis' && event.f === 'stop'
        ? { ...event, value: { ...(event.value as FaultRecord), measured: { leadsAsBefore: true } } }
        : event,
    );
    expect(run(untouched)).toMatchObject({
      verdict: 'unknown',
      reasons: ['the partitioned leader n1 kept leading, so the partitions had no effect'],
    });
  });

  it('gives the verdict unknown if the cluster had not fully recovered at the end', () => {
    const ending = { states: [], missing: ['n2 is no member and still runs'] };
    expect(run(good, { ending }).reasons).toEqual([
      'the cluster did not recover completely: n2 is no member and still runs',
    ]);
  });

  it('gives the verdict unknown if one kind of operation never succeeded', () => {
    const results = run([
      ...good,
      ...history(
        [10, { process: 9, type: 'invoke', f: 'delete', key: 'k' }],
        [11, { process: 9, type: 'fail', f: 'delete', key: 'k', error: 'read-only' }],
      ).map((event, at) => ({ ...event, index: 100 + at })),
    ]);
    expect(results.reasons).toEqual(['delete never succeeded in 1 attempts; most often: read-only']);
  });

  it('reports no recovery time if nothing succeeded after a heal', () => {
    expect(run(good.slice(0, 8)).recoveries).toEqual([
      { faultId: 'f1', kind: 'partition-leader', milliseconds: null },
    ]);
  });
});
