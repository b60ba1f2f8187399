import assert from 'node:assert/strict';

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import type { CutLink, State } from '../../api/live/live-feed.ts';
import { Recording } from '../recording.ts';
import { contains, distance, endOf, overlap, padded, squareAt, type Box } from './geometry.ts';
import { layOut, type Layout, type PlacedNode } from './layout.ts';
import { lagOf, stripOf, windowOf } from './log-strip.ts';
import { routeCuts, routeMessages, type Arrow, type BrokenLink } from './routes.ts';
import { connectedGroups, sidesOf } from './sides.ts';
import { shorten, textWidth } from './text-width.ts';

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5'];
const LABELS = ['pre-vote?', 'vote?', 'yes', 'transfer', '+1000', ''];

const linksOf = (names: readonly string[]): CutLink[] =>
  names.flatMap((from) => names.flatMap((to) => (from === to ? [] : [{ from, to }])));
const between = (some: readonly string[], others: readonly string[]): CutLink[] =>
  linksOf([...some, ...others]).filter(({ from, to }) => some.includes(from) !== some.includes(to));

/**
 * Generates a cluster that is partitioned into up to nine sides, with some additional links cut, in a picture of any
 * size.
 */
const plans = fc.record({
  prefix: fc.constantFrom('n', 'seaworthy-', 'b..k3f9x2a', 'W'.repeat(63)),
  count: fc.integer({ min: 1, max: 9 }),
  sideCount: fc.constantFrom(1, 1, 2, 2, 3, 9),
  draws: fc.array(fc.nat(8), { minLength: 9, maxLength: 9 }),
  alsoCut: fc.array(fc.nat(71), { maxLength: 20 }),
  width: fc.oneof(fc.integer({ min: 0, max: 400 }), fc.integer({ min: 400, max: 1_400 })),
  height: fc.integer({ min: 0, max: 700 }),
});
type Plan = typeof plans extends fc.Arbitrary<infer Value> ? Value : never;

interface Scene {
  readonly names: readonly string[];
  readonly cut: readonly CutLink[];
  readonly layout: Layout;
  readonly broken: readonly BrokenLink[];
  readonly arrows: readonly Arrow<CutLink>[];
}

function sceneOf({ prefix, count, sideCount, draws, alsoCut, width, height }: Plan): Scene {
  const names = Array.from({ length: count }, (_, position) => `${prefix}${position}`);
  const sideOf = (name: string): number => (draws[names.indexOf(name)] as number) % sideCount;
  const links = linksOf(names);
  const cut = links.filter(({ from, to }, at) => sideOf(from) !== sideOf(to) || alsoCut.includes(at));
  const sides = connectedGroups(names, cut).map((nodes) => ({ nodes, title: 'Minority, 1 of 9' }));
  const layout = layOut(sides, width, height);
  const broken = routeCuts(layout, cut);
  const arrows = routeMessages(layout, broken, links, (link) => LABELS[links.indexOf(link) % 6] as string);
  return { names, cut, layout, broken, arrows };
}

const wholeOf = ({ width, height }: Layout): Box => ({ x: width / 2, y: height / 2, width, height });

describe('the picture of a cluster', () => {
  it('has no boxes that overlap, leave the picture or lie on a divider', async () => {
    await fc.assert(
      fc.property(plans, (plan) => {
        const { names, layout, broken, arrows } = sceneOf(plan);
        const nodes = [...layout.nodes.values()];
        const boxes = [...nodes, ...layout.titles, ...arrows.flatMap(({ label }) => label ?? [])];
        const dividers = layout.dividers.map(([from, to]) => ({
          x: (from.x + to.x) / 2,
          y: (from.y + to.y) / 2,
          width: to.x - from.x,
          height: to.y - from.y,
        }));
        assert.deepEqual([...layout.nodes.keys()].sort(), names);
        for (const [position, box] of boxes.entries()) {
          assert(contains(wholeOf(layout), box));
          assert(![...boxes.slice(0, position), ...dividers].some((other) => overlap(box, other)));
        }
        for (const { label, width } of nodes) assert(textWidth(label, layout.size.nameFont) < width);
        for (const { mark } of broken) assert(!nodes.some((node) => overlap(node, padded(mark, -7))));
      }),
      { numRuns: 150 },
    );
  });

  it('stops exactly the messages whose link is cut, before they reach the other side', async () => {
    await fc.assert(
      fc.property(plans, (plan) => {
        const { cut, layout, arrows } = sceneOf(plan);
        for (const { message, isStopped, path } of arrows) {
          const to = endOf(path);
          const [sender, receiver] = [message.from, message.to].map((name) => layout.nodes.get(name));
          assert.equal(isStopped, cut.includes(message));
          assert(contains((sender as PlacedNode).area, squareAt(to, 0)));
          if (!isStopped) assert(contains(padded(receiver as PlacedNode, 3), squareAt(to, 0)));
        }
      }),
      { numRuns: 50 },
    );
  });

  it('draws a partition with a bridge node as one group', () => {
    const cut = [...between(['n1', 'n2'], ['n4', 'n5']), { from: 'n3', to: 'n1' }];
    expect(connectedGroups(FIVE, cut)).toEqual([FIVE]);
    const layout = layOut([{ nodes: FIVE, title: '' }], 800, 400);
    const broken = routeCuts(layout, cut);
    expect(broken.map(({ isOneWay }) => isOneWay)).toEqual([false, false, false, false, true]);
    const [arrow] = routeMessages(layout, broken, [{ from: 'n3', to: 'n1' }], () => '');
    expect(distance(endOf(arrow?.path ?? []), broken[4]?.mark as Box)).toBeLessThan(12);
  });

  it('shows names of common length in full on a phone, and shortens longer names in the middle', () => {
    const names = ['seaworthy-0', 'seaworthy-1', 'b..k3f9x2ab'];
    const { nodes } = layOut([{ nodes: names, title: '' }], 320, 300);
    expect([...nodes.values()].map(({ label }) => label)).toEqual(names);
    expect(shorten('seaworthy-of-another-team-12', 12, 100)).toMatch(/^seaw.*….*-12$/);
  });

  it('shows a cut only if the feed reports one', () => {
    const recording = new Recording();
    for (const node of FIVE) {
      const status = { node, role: 'follower', term: 1, voters: FIVE, peers: [] };
      recording.add({ kind: 'node', node, at: 0, look: { status } as unknown as State });
    }
    recording.add({ kind: 'silent', node: 'n1', at: 0, why: 'no answer' });
    recording.add({ kind: 'tick', at: 2_000, nodes: FIVE });
    const cut = between(['n1', 'n2'], ['n3', 'n4', 'n5']);
    recording.add({ kind: 'deed', at: 3_000, text: 'cut', faults: { cut, killed: [], paused: [] } });
    const sidesAt = (at: number): unknown => sidesOf(recording.frameAt(at) as never, recording.faultsAt(at));
    expect(sidesAt(2_999)).toEqual([
      { title: 'Responding', nodes: ['n2', 'n3', 'n4', 'n5'] },
      { title: 'Down or cut off', nodes: ['n1'] },
    ]);
    expect(sidesAt(3_000)).toEqual([
      { title: 'Majority, 3 of 5', nodes: ['n3', 'n4', 'n5'] },
      { title: 'Minority, 2 of 5', nodes: ['n1', 'n2'] },
    ]);
  });
});

describe('the strip of a log', () => {
  const behind = { terms: [[1, 1]] as const, status: { snapshot: 0, applied: 90, commit: 90, last: 100 } };

  it('shows the uncommitted entries of a node that is far behind', () => {
    const ahead = { terms: [], status: { snapshot: 0, applied: 890, commit: 890, last: 890 } };
    expect(stripOf(behind, windowOf([behind, ahead])).uncommitted).toEqual({
      left: 90 / 890,
      width: 10 / 890,
    });
  });

  it('measures lag in committed entries only, however long a deposed leader’s log is', () => {
    const leader = {
      terms: [
        [1, 1],
        [91, 2],
      ] as const,
      status: { snapshot: 0, applied: 93, commit: 93, last: 95 },
    };
    expect([behind, leader].map((log) => lagOf(log, [behind, leader]))).toEqual([3, 0]);
  });

  it('shows no entries for a log that ends before the displayed range', () => {
    expect(stripOf(behind, { start: 500, end: 620 })).toEqual({
      terms: [],
      snapshot: null,
      unapplied: null,
      uncommitted: null,
    });
  });
});
