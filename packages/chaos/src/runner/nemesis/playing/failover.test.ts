import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Leadership } from '../../environment/system.ts';
import { Recorder } from '../../history/recorder.ts';
import { RunView } from '../../view/run-view.ts';
import { faultsNamed } from '../faults/index.ts';
import type { FaultContext } from '../interface/fault.ts';
import { laterTurn } from '../planning/turns.ts';
import { ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { FailoverWatch } from './failover.ts';

useVirtualTime();

/** A cluster in virtual time, in which n2 takes over from n1 at `failoverMs`. `claimant` always claims to lead. */
function cluster(
  leadership: Leadership,
  failoverMs: number,
  isLeaderKnown = true,
  firstWriteMs = 0,
  claimant = '',
) {
  const clock = { nowMs: 0 };
  const current = (): string => (clock.nowMs < failoverMs ? 'n1' : 'n2');
  const environment = new ScriptedEnvironment();
  environment.system = {
    ...environment.system,
    leadership,
    electionTimeoutMs: 1000,
    status: async (_url, _signal, node) => ({
      node: '',
      role: [current(), claimant].includes(node?.id ?? 'none') ? 'leader' : 'member',
      term: 0,
    }),
  };
  const recorder = new Recorder(null, () => BigInt(clock.nowMs * 1e6));
  const leader = isLeaderKnown ? current : () => undefined;
  const watch = new FailoverWatch({
    environment,
    recorder,
    leader,
    writers: () => [current()],
  });
  const view = new RunView();
  const until = async (isMet: () => boolean, timeoutMs: number): Promise<boolean> => {
    clock.nowMs = Math.min(Math.max(clock.nowMs, firstWriteMs), clock.nowMs + timeoutMs);
    if (clock.nowMs >= firstWriteMs) view.service.writes.takenAt = recorder.now();
    return isMet();
  };
  const context = {
    run: { view, until, idleMs: Infinity, now: () => recorder.now() },
    signal: new AbortController().signal,
    wait: async (ms: number) => void (clock.nowMs += ms),
  };
  /** Plays a fault that is planned for `plannedMs`; returns how long it lasted. */
  return async (kind: string, node: string, plannedMs = 3000) => {
    const begin = clock.nowMs;
    const { effects = [], reach = 'node' } = faultsNamed([kind])[0] ?? {};
    const hold = watch.expect({ kind, reach, nodes: [node] });
    clock.nowMs += plannedMs;
    const measured = await hold?.(context as unknown as FaultContext, effects, plannedMs);
    return { lastedMs: clock.nowMs - begin, ...measured };
  };
}

describe.each(['elected', 'none'] as const)('a fault in a system whose leadership is %s', (leadership) => {
  it('lasts until another node has taken over and has had time to accept writes', async () => {
    expect(await cluster(leadership, 10_000)('partition-one', 'n1')).toEqual({
      lastedMs: 12_000,
      ...(leadership === 'elected' && { failoverMs: 10_000 }),
    });
  });

  it('lasts until the failover, even if it was planned to be shorter', async () => {
    expect(await cluster(leadership, 1800)('kill', 'n1', 1200)).toEqual({ lastedMs: 2100 });
  });

  it('is not prolonged if it spares the leader', async () => {
    expect(await cluster(leadership, 10_000)('kill', 'n3')).toEqual({ lastedMs: 3000 });
  });

  it('is not prolonged if an earlier wait for a failover has timed out', async () => {
    const play = cluster(leadership, Infinity);
    expect((await play('kill', 'n1')).lastedMs).toBe(leadership === 'none' ? 20_000 : 35_000);
    expect(await play('partition-one', 'n1')).toEqual({ lastedMs: 3000 });
  });
});

it('a fault on the leader is prolonged even if a late status reply has left the leader unknown', async () => {
  const play = cluster('elected', 13_000, false);
  expect(await play('partition-one', 'n3')).toEqual({ lastedMs: 3000 });
  expect(await play('partition-one', 'n1')).toEqual({ lastedMs: 12_000 });
});

it('a fault on the leader is prolonged, up to a limit, until the new leader has accepted a write', async () => {
  expect((await cluster('elected', 2000, true, 7000)('partition-leader', 'n1')).lastedMs).toBe(7000);
  expect((await cluster('elected', 4000, true, Infinity)('partition-leader', 'n1')).lastedMs).toBe(14_000);
});

it('only the first isolation is prolonged if a deposed leader keeps claiming to lead', async () => {
  const play = cluster('elected', 2000, false, 0, 'n1');
  expect((await play('partition-leader', 'n1')).lastedMs).toBe(15_000);
  expect((await play('partition-one', 'n1')).lastedMs).toBe(3000);
});

it('a fault is not prolonged for a primary that never fails over', async () => {
  expect(await cluster('fixed', Infinity)('partition-leader', 'n1')).toEqual({ lastedMs: 3000 });
});

it('a retry aims at the next node', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4'];
  const target = { prefer: 'anybody', draw: 0.75, node: 'n4' } as const;
  expect(laterTurn({ kind: 'kill', target }, nodes, 1)).toEqual({
    kind: 'kill',
    target: { ...target, draw: 0, node: 'n1' },
  });
  expect(laterTurn({ kind: 'partition-halves', order: nodes }, nodes, 2).order).toEqual([
    'n3',
    'n4',
    'n1',
    'n2',
  ]);
});
