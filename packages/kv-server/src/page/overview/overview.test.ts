import { describe, expect, it } from 'vitest';

import type { State } from '../../api/live/live-feed.ts';
import type { ServerStatus } from '../../health/status.ts';
import { effectOfRemoving, memberRowsOf } from '../members/member-rows.ts';
import { Recording, type Frame, type NodeSample } from '../recording.ts';
import { healthOf } from './health.ts';
import { diskMs, requestRate, writeMs, writeRate, type Metric } from './numbers.ts';
import { problemsOf } from './problems.ts';
import { axisOf, pathOf, periodOf, pointsOf, valueAt } from './series.ts';

type ReportParts = Partial<Omit<State, 'status'>> & { readonly status?: Partial<ServerStatus> };

const NOW = 100_000;

/**
 * A node's report in a cluster that n1 leads. It has the fields that the oldest release reports, plus the fields in
 * `parts`.
 */
function reportOf(node: string, voters: readonly string[], parts: ReportParts = {}): State {
  const role = node === 'n1' ? 'leader' : 'follower';
  const log = { last: 50, commit: 50, applied: 50, lost: null };
  const status = { node, role, term: 1, version: '1.0', voters, peers: [], ...log, ...parts.status };
  const report = { boot: 1, learners: [], conditions: [], requests: 0, liveBytes: 0, ...parts, status };
  return report as unknown as State;
}

/**
 * A frame with these nodes. By default, all of them are voters. A node that is marked `down` stopped responding 10 s
 * ago.
 */
function frameOf(
  nodes: Readonly<Record<string, ReportParts | 'down'>>,
  voters: readonly string[] = Object.keys(nodes),
): Frame {
  const sampleOf = (node: string, parts: ReportParts | 'down'): NodeSample =>
    parts === 'down'
      ? { at: NOW - 10_000, look: reportOf(node, voters), silentSince: NOW - 10_000, why: 'refused' }
      : { at: NOW, look: reportOf(node, voters, parts), silentSince: null, why: '' };
  return {
    at: NOW,
    nodes: new Map(Object.entries(nodes).map(([node, parts]) => [node, sampleOf(node, parts)])),
  };
}

const cutOff = (id: string): ReportParts => ({
  status: { peers: [{ id, match: 40, state: 'probe', recentlyActive: false }] },
});

describe('the problems that need attention', () => {
  const read = (frame: Frame): string[] => [
    healthOf(frame).label,
    ...problemsOf(frame).map(({ title }) => title),
  ];
  const condition = (name: string): ReportParts => ({ conditions: [{ name, ok: false, detail: 'do this' }] });

  it.each([
    [{ n1: {}, n2: {}, n3: {} }, ['Healthy']],
    [{ n1: {} }, ['Healthy', 'One voter tolerates no failure']],
    [{ n1: {}, n2: {} }, ['Healthy', '2 voters tolerate no more failures than 1']],
    [
      { n1: {}, n2: {}, n3: { status: { version: '1.1' } } },
      ['Healthy', 'The nodes run different releases: 1.0 and 1.1'],
    ],
    [{ n1: {}, n2: {}, n3: 'down' }, ['Degraded', 'n3: no response for 10 s']],
    [{ n1: cutOff('n2'), n2: {}, n3: {} }, ['Degraded', 'n2: cut off from the leader']],
    [
      { n1: { status: { commit: 20_050, applied: 20_050 } }, n2: {}, n3: {} },
      ['Degraded', 'n2 and n3: 20,000 entries behind'],
    ],
    [
      { n1: {}, n2: { status: { lost: { term: 1, last: null } } }, n3: {} },
      ['Degraded', 'n2: log entries lost to damage'],
    ],
    [
      { n1: condition('quota'), n2: condition('quota'), n3: condition('new') },
      ['Degraded', 'The quota is running out', 'new on n3'],
    ],
    [
      { n1: condition('disk-slow'), n2: condition('disk-slow'), n3: condition('disk-full') },
      ['Critical', 'Full disk on n3', 'Slow disk on n1 and n2'],
    ],
    [{ n2: {}, n3: {}, n4: {} }, ['No leader', 'No leader: writes and linearizable reads wait']],
    [
      { n1: {}, n2: 'down', n3: 'down' },
      [
        'No majority',
        'No majority: writes and linearizable reads wait',
        'n2 and n3: no response for at least 10 s',
      ],
    ],
  ] as const)('are listed by urgency: case %#', (nodes, expected) => {
    expect(read(frameOf(nodes))).toEqual(expected);
  });

  it('suggest replacing a node only if the cluster still has the majority to do so', () => {
    const remedy = (frame: Frame): unknown => problemsOf(frame).at(-1)?.text;
    expect(remedy(frameOf({ n1: {}, n2: {}, n3: 'down' }))).toMatch(/next failure.*replace it.*refused/);
    expect(remedy(frameOf({ n1: {}, n2: 'down', n3: 'down' }))).not.toMatch(/replace/);
  });
});

describe('the points of a chart', () => {
  /** Records the reports of one node at the given seconds. */
  function record(seconds: readonly number[], partsAt: (second: number) => ReportParts): Recording {
    return Recording.of(
      seconds.flatMap((second) => {
        const at = second * 1_000;
        return [
          { kind: 'node', node: 'n1', at, look: reportOf('n1', ['n1'], partsAt(second)) },
          { kind: 'tick', at, nodes: ['n1'] },
        ];
      }),
    );
  }
  const values = (recording: Recording, metric: Metric, seconds: number): unknown[] =>
    pointsOf(recording, metric, periodOf(recording.to, seconds * 1_000)).map(({ value }) => value);
  const steady = (second: number): ReportParts => ({
    requests: 10 * second,
    writes: { count: 2 * second, waitedMs: 6 * second },
  });

  it('start with the first frame of the recording, or with the second frame for a rate', () => {
    const recording = record([10, 11, 12], steady);
    expect(values(recording, requestRate, 3)).toEqual([null, null, 10, 10]);
    expect(values(recording, () => 7, 3)).toEqual([null, 7, 7, 7]);
    expect([writeRate, writeMs].map((metric) => valueAt(recording, metric, 12_000))).toEqual([2, 3]);
  });

  it('leave a gap where no data arrived, and at a restart', () => {
    const gap = record([0, 1, 10, 11, 12], steady);
    expect(values(gap, requestRate, 11)).toEqual([10, ...Array<null>(10).fill(null), 10]);
    const restart = record([0, 1, 2, 3, 4], (second) => ({
      boot: second < 2 ? 1 : 2,
      requests: 10 * (second % 2),
    }));
    expect(values(restart, requestRate, 3)).toEqual([10, null, null, 0]);
  });

  it('have no gaps where the recording keeps one frame a minute', () => {
    const recording = record([0, 60, 120, 7_200], steady);
    expect([100_000, 1_000_000].map((at) => valueAt(recording, requestRate, at))).toEqual([10, null]);
  });

  it('are computed for an idle cluster, and for a recording from a release that did not count writes', () => {
    const [idle, old] = [record([0, 1], () => steady(1)), record([0, 1], () => ({}))];
    const all = (recording: Recording): unknown[] =>
      [requestRate, writeRate, writeMs, diskMs].map((metric) => valueAt(recording, metric, 1_000));
    expect([all(idle), all(old)]).toEqual([
      [0, 0, null, null],
      [0, null, null, null],
    ]);
  });

  it('are drawn on an axis with round numbers, and the curve is interrupted at gaps', () => {
    expect([axisOf(4), axisOf(530)]).toEqual([
      [0, 1, 2, 3, 4],
      [0, 200, 400, 600],
    ]);
    const points = [0, 5, null, 10].map((value, at) => ({ at, value }));
    expect(pathOf(points, periodOf(4, 4), 10)).toBe('M0.00,100.00h0L25.00,50.00M75.00,0.00h0');
  });
});

describe('the rows of the members', () => {
  const frame = frameOf({ n1: cutOff('n2'), n2: { status: { last: 42 } }, n3: {}, n4: 'down' }, [
    'n1',
    'n2',
    'n3',
  ]);
  const rows = memberRowsOf(frame, []);

  it("show each member's role, state and lag", () => {
    expect(rows.map(({ id, role, state, lag }) => `${id} ${role} ${state} ${lag}`)).toEqual([
      'n1 leader up 0',
      'n2 voter cut off 8',
      'n3 voter up 0',
      'n4 learner no response null',
    ]);
  });

  it('explain the effect of removing each member', () => {
    expect(rows.slice(1).map((row) => effectOfRemoving(row, rows))).toEqual([
      '2 voters remain, and the next failure stops the cluster.',
      'Too few of the other voters respond, so the cluster will refuse this.',
      'It has no vote, so the majority stays as it is.',
    ]);
  });
});
