import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { planFaults, type PlannedFault } from '../planned-faults.ts';
import type { FaultRecord } from '../../history/event.ts';
import { LEADER, one, play } from '../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { ScriptedMembers } from '../testing/scripted-members.test.support.ts';

useVirtualTime();

describe('a nemesis', () => {
  it('injects each planned fault when it is due, and undoes it', async () => {
    const environment = new ScriptedMembers();
    const plan = planFaults({ seed: 11, nodes: environment.nodes.map(({ id }) => id), durationMs: 120_000 });
    const { lines, outcome } = await play(environment, plan);
    expect(outcome).toBeUndefined();
    const planned = plan.flatMap(({ id, startMs, stopMs }) => [
      { f: 'start', atMs: startMs, id },
      { f: 'stop', atMs: stopMs, id },
    ]);
    expect(lines.map(({ f, atMs, value }) => ({ f, atMs, id: (value as FaultRecord).id }))).toEqual(planned);
    const stops = lines.filter(({ f }) => f === 'stop').map(({ value }) => value as FaultRecord);
    expect(stops.filter(({ status }) => status !== 'installed')).toEqual([]);
    expect(environment.isWhole).toBe(true);
  });

  it.each([
    ['until a killed node answers again', 10_000, [1000, 11_075, 15_075]],
    ['only once for a node that stays down', Infinity, [1000, 19_925, 23_925]],
  ])('waits %s', async (_, upAtMs, starts) => {
    const environment = new ScriptedEnvironment();
    let isSlow = true;
    environment.restart = async (node) => void (isSlow || environment.down.delete(node));
    const during = (nowMs: number): void => {
      if (!isSlow || nowMs < upAtMs) return;
      isSlow = false;
      environment.down.clear();
    };
    const action = { kind: 'kill', target: LEADER };
    const plan = [1000, 5000, 9000].map((startMs) => ({
      id: `f${startMs}`,
      startMs,
      stopMs: startMs + 3000,
      action,
    }));
    const { lines } = await play(environment, plan, during, undefined, undefined, { awaitsRestart: true });
    expect(lines.filter(({ f }) => f === 'start').map(({ atMs }) => atMs)).toEqual(starts);
  });

  it('waits for a restarted node after an overlapping fault has ended', async () => {
    const environment = new ScriptedEnvironment();
    environment.restart = () => Promise.resolve();
    const during = (nowMs: number): void => void (nowMs >= 12_000 && environment.down.clear());
    const plan = [
      { id: 'f1', startMs: 1000, stopMs: 6000, action: { kind: 'pause', target: LEADER } },
      { id: 'f2', startMs: 2000, stopMs: 4000, action: { kind: 'kill', target: LEADER } },
      { id: 'f3', startMs: 7000, stopMs: 9000, action: { kind: 'pause', target: LEADER } },
    ];
    const { lines } = await play(environment, plan, during, undefined, undefined, {
      awaitsRestart: true,
      spreads: true,
    });
    expect(lines.findLast(({ f }) => f === 'start')?.atMs).toBeGreaterThan(12_000);
  });

  it('cuts off the node that leads at injection time', async () => {
    const environment = new ScriptedEnvironment();
    let seen = 0;
    const { lines } = await play(environment, one({ kind: 'partition-leader', target: LEADER }), (nowMs) => {
      if (nowMs === 0) environment.leader = 'n5';
      else seen = environment.links.filter(({ from, to }) => from === 'n5' || to === 'n5').length;
    });
    expect(seen).toBe(8);
    expect(lines[1]?.value).toMatchObject({
      kind: 'partition-leader',
      nodes: ['n5'],
      status: 'installed',
      description: 'the leader n5 separated from all others',
      measured: { cutLinks: 8, blockedLinks: 8 },
    });
  });

  it('waits until there is a leader to cut off, instead of cutting off another node', async () => {
    const environment = new ScriptedEnvironment();
    const plan = one({ kind: 'partition-leader', target: LEADER });
    environment.leader = undefined;
    const { lines } = await play(environment, plan);
    expect(lines[1]?.value).toMatchObject({ status: 'skipped', reason: 'no node was the leader' });
    const late = await play(
      environment,
      plan,
      (nowMs) => void (nowMs === 2000 && (environment.leader = 'n2')),
    );
    expect(late.lines[1]?.value).toMatchObject({ status: 'installed', nodes: ['n2'] });
  });

  it('chooses another node for a one-way partition when there is no leader, and says so', async () => {
    const environment = new ScriptedEnvironment();
    environment.leader = undefined;
    const { lines } = await play(
      environment,
      one({ kind: 'partition-one-way', target: LEADER, way: 'deaf' }),
    );
    expect(lines[1]?.value).toMatchObject({
      nodes: ['n3'],
      description: expect.stringContaining('nobody led') as string,
    });
  });

  it('does not claim to have cut off a leader that the other nodes still follow', async () => {
    const environment = new ScriptedEnvironment();
    environment.feels = false;
    const { lines } = await play(environment, one({ kind: 'partition-leader', target: LEADER }));
    expect(lines[1]?.value).toMatchObject({
      status: 'indeterminate',
      reason: expect.stringContaining('n3 is still the leader') as string,
      measured: { blockedLinks: 8, leadsAsBefore: true },
    });
  });

  it('does not claim a partition that lets messages through', async () => {
    const environment = new ScriptedEnvironment();
    environment.leaky = true;
    const { lines } = await play(
      environment,
      one({ kind: 'partition-one-way', target: LEADER, way: 'deaf' }),
    );
    expect(lines[1]?.value).toMatchObject({
      status: 'indeterminate',
      reason: expect.stringContaining('n1→n3') as string,
      measured: { cutLinks: 4, blockedLinks: 0 },
    });
  });

  it('does not claim a skew that was not reached', async () => {
    const environment = new ScriptedEnvironment();
    environment.setClock = () => Promise.resolve();
    const setting = { offsetMs: -9000, rate: 1, clocks: 'wall' } as const;
    const { lines } = await play(environment, one({ kind: 'clock-jump', target: LEADER, setting }));
    expect(lines[1]?.value).toMatchObject({ status: 'indeterminate', measured: { wallOffsetMs: 0 } });
  });

  it('records the skew that was reached', async () => {
    const environment = new ScriptedEnvironment();
    const setting = { offsetMs: 4000, rate: 1, clocks: 'wall-and-monotonic' } as const;
    const { lines } = await play(environment, one({ kind: 'clock-jump', target: LEADER, setting }));
    expect(lines[1]?.value).toMatchObject({
      status: 'installed',
      description: 'clocks of n3 set 4.0 s ahead (the leader)',
      measured: { wallOffsetMs: 4000, monotonicOffsetMs: 4000 },
    });
  });

  it('skips a fault that the environment does not support, and says why', async () => {
    const environment = new ScriptedEnvironment();
    environment.unavailable.add('pause');
    const { lines } = await play(environment, one({ kind: 'pause', target: LEADER }));
    expect(lines.map(({ f, atMs }) => ({ f, atMs }))).toEqual([
      { f: 'start', atMs: 1000 },
      { f: 'stop', atMs: 1000 },
    ]);
    expect(lines[0]?.value).toMatchObject({ status: 'skipped', reason: 'no pause here' });
    expect(environment.paused.size).toBe(0);
  });

  it('continues after a fault that could not be injected', async () => {
    const environment = new ScriptedEnvironment();
    environment.failing.add('kill n3');
    const plan = [
      ...one({ kind: 'kill', target: LEADER }),
      { id: 'f2', startMs: 6000, stopMs: 9000, action: { kind: 'pause', target: LEADER } },
    ] as const;
    const { lines } = await play(environment, plan);
    expect(lines[0]?.value).toMatchObject({ status: 'indeterminate', reason: 'kill n3 failed' });
    expect(lines[3]?.value).toMatchObject({ id: 'f2', status: 'installed' });
  });

  it('heals two overlapping partitions independently', async () => {
    const environment = new ScriptedEnvironment();
    const first = { kind: 'partition-one-way', target: LEADER, way: 'mute' } as const;
    const second = { kind: 'partition-one-way', target: LEADER, way: 'deaf' } as const;
    const seen: number[] = [];
    await play(
      environment,
      [
        { id: 'a', startMs: 1000, stopMs: 3000, action: first },
        { id: 'b', startMs: 2000, stopMs: 4000, action: second },
      ],
      () => seen.push(environment.links.length),
    );
    expect(seen).toEqual([0, 4, 8, 4]);
    expect(environment.isWhole).toBe(true);
  });

  it('applies the cuts again when a node restarts', async () => {
    const environment = new ScriptedEnvironment();
    let cuts = 0;
    const cut = environment.cut.bind(environment);
    environment.cut = (links) => {
      if (links.length === 8) cuts += 1;
      return cut(links);
    };
    await play(environment, [
      { id: 'a', startMs: 1000, stopMs: 9000, action: { kind: 'partition-leader', target: LEADER } },
      { id: 'b', startMs: 2000, stopMs: 4000, action: { kind: 'kill', target: LEADER } },
    ]);
    expect(cuts).toBe(2);
  });

  it('does not shorten later faults or gaps to make up for a delay', async () => {
    const environment = new ScriptedEnvironment();
    const plan: PlannedFault[] = [
      { id: 'a', startMs: 1000, stopMs: 4000, action: { kind: 'kill', target: LEADER } },
      { id: 'b', startMs: 6000, stopMs: 9000, action: { kind: 'pause', target: LEADER } },
    ];
    const { lines } = await play(
      environment,
      plan,
      () => undefined,
      undefined,
      (f, { id }) => (f === 'start' && id === 'a' ? 5000 : 0),
    );
    expect(lines.map(({ f, atMs, value }) => `${f} ${(value as FaultRecord).id} ${atMs}`)).toEqual([
      'start a 1000',
      'stop a 6000',
      'start b 7000',
      'stop b 10000',
    ]);
  });

  it('begins no fault that could not end in time', async () => {
    const environment = new ScriptedEnvironment();
    const plan: PlannedFault[] = [
      { id: 'a', startMs: 1000, stopMs: 4000, action: { kind: 'kill', target: LEADER } },
      { id: 'b', startMs: 6000, stopMs: 9000, action: { kind: 'pause', target: LEADER } },
    ];
    const { lines } = await play(
      environment,
      plan,
      () => undefined,
      undefined,
      (f, { id }) => (f === 'start' && id === 'a' ? 8000 : 0),
      { untilMs: 12_000 },
    );
    expect(lines[2]).toMatchObject({ atMs: 10_000, value: { id: 'b', status: 'skipped' } });
  });

  it('undoes everything at once when it is told to end', async () => {
    const environment = new ScriptedEnvironment();
    const controller = new AbortController();
    const plan: PlannedFault[] = [
      { id: 'a', startMs: 1000, stopMs: 60_000, action: { kind: 'partition-leader', target: LEADER } },
      { id: 'b', startMs: 2000, stopMs: 60_000, action: { kind: 'kill', target: LEADER } },
      { id: 'c', startMs: 3000, stopMs: 60_000, action: { kind: 'pause', target: LEADER } },
    ];
    const stopAfterTwo = (nowMs: number): void => {
      if (nowMs >= 2000) controller.abort();
    };
    const { lines } = await play(environment, plan, stopAfterTwo, controller);
    expect(lines.map(({ f, value }) => `${f} ${(value as FaultRecord).id}`)).toEqual([
      'start a',
      'start b',
      'stop a',
      'stop b',
    ]);
    expect(environment.isWhole).toBe(true);
  });

  it('rejects if the faults could not be healed', async () => {
    const environment = new ScriptedEnvironment();
    environment.failing.add('restart n3');
    const { outcome } = await play(environment, one({ kind: 'kill', target: LEADER }));
    expect(outcome).toBeInstanceOf(Error);
    expect(environment.links).toEqual([]);
  });
});
