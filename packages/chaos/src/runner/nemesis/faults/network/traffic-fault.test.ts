import { describe, expect, it } from 'vitest';

import type {
  LinkShape,
  ShapedTraffic,
  TrafficControl,
} from '../../../environment/controls/network/traffic.ts';
import type { Environment } from '../../../environment/environment.ts';
import { keyOf } from '../../../environment/link-key.ts';
import type { Fault, FaultContext, PlanContext } from '../../interface/fault.ts';
import { mayOverlap } from '../../planning/occupancy.ts';
import { jitter } from './jitter.ts';
import { latency } from './latency.ts';
import { loss } from './loss.ts';
import { narrow } from './narrow.ts';

const NODES = ['n1', 'n2', 'n3'];
const IDLE = { packets: 0, bytes: 0, dropped: 0, delayed: 0, delayedMs: 0, throttled: 0, overflowed: 0 };
const PLANNING: PlanContext = {
  nodes: NODES,
  electionTimeoutMs: 1000,
  random: { fraction: () => 0.9, below: () => 0, pick: (items) => items[0] as never, chance: () => false },
  target: () => ({ prefer: 'leader', draw: 0 }),
};

/** Runs a fault from start to stop in a cluster whose leader is n2. */
async function inject(fault: Fault, counts: Partial<ShapedTraffic> = {}) {
  const shapes = new Map<string, { links: string[]; shape: LinkShape }>();
  const traffic: TrafficControl = {
    unsupported: () => Promise.resolve(undefined),
    shape: (id, links, shape) => Promise.resolve(void shapes.set(id, { links: links.map(keyOf), shape })),
    measure: () => Promise.resolve({ method: 'delay line', ...IDLE, ...counts }),
    unshape: (id) => Promise.resolve(void shapes.delete(id)),
  };
  const context = {
    id: 'f1',
    environment: { nodes: NODES.map((id) => ({ id })), traffic },
    choose: () => Promise.resolve({ node: 'n2', note: ' (the leader)' }),
  } as unknown as FaultContext;
  const state = await fault.prepare(fault.plan(PLANNING), context);
  await fault.start(state, context);
  const [applied, evidence] = [shapes.get('f1'), await fault.evidence(state, context)];
  await fault.stop(state, context);
  expect(shapes.size).toBe(0);
  return { ...applied, description: state.description, evidence };
}

describe('a fault that shapes links', () => {
  it.each([
    ['node', 'n1>n2 n2>n1 n2>n3 n3>n2', 'to and from n2 (the leader)'],
    ['link', 'n2>n3 n3>n2', 'between n2 (the leader) and n3'],
    ['all', 'n1>n2 n1>n3 n2>n1 n2>n3 n3>n1 n3>n2', 'between all nodes'],
    [[{ from: 'n3', to: 'n1' }], 'n3>n1', 'on n3→n1'],
  ] as const)('selects the right links if `on` is %j', async (on, links, where) => {
    expect(await inject(latency({ ms: 200, on }))).toMatchObject({
      links: links.split(' '),
      description: `a delay of 200 ms ${where}`,
    });
  });

  it.each([
    [latency(), { delayMs: 100 }, { delayed: 4, delayedMs: 404 }, /4 packets .* 101 ms/],
    [jitter({ ms: 80 }), { delayMs: 40, jitterMs: 40 }, { delayed: 2, delayedMs: 70 }, /2 packets .* 35 ms/],
    [loss({ probability: 0.3 }), { loss: 0.3 }, { dropped: 3 }, /3 of 9 packets/],
    [narrow({ bitsPerSecond: 9000 }), { bitsPerSecond: 9000 }, { throttled: 5 }, /5 times/],
  ])("is confirmed only if it affected the nodes' packets (%#)", async (fault, shape, counts, sentence) => {
    expect(await inject(fault, { packets: 9, ...counts })).toMatchObject({
      shape,
      evidence: { status: 'installed', evidence: expect.stringMatching(sentence) as string },
    });
    expect((await inject(fault, { packets: 9 })).evidence.status).toBe('indeterminate');
    expect((await inject(fault, counts)).evidence.status).toBe('indeterminate');
  });

  it('may overlap another such fault only if their evidence can be told apart', () => {
    expect([loss(), jitter(), narrow()].map((other) => mayOverlap(latency(), other))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('is unsupported where the environment shapes no packets', async () => {
    expect(await loss().unsupported?.({} as Environment)).toMatch(/--env docker/);
  });

  it('refuses options that make no sense', async () => {
    expect(() => loss({ probability: 20 })).toThrow(/loss\.probability/);
    expect(() => latency({ ms: Number.NaN })).toThrow(/latency\.ms/);
    expect(() => narrow({ rate: 1 } as never)).toThrow(/rate/);
    expect(() => jitter({ on: 'n1' as never })).toThrow(/'node', 'link', 'all'/);
    await expect(inject(loss({ on: [{ from: 'n1', to: 'n9' }] }))).rejects.toThrow(/n9/);
  });
});
