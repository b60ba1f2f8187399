import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Leadership } from '../../environment/system.ts';
import type { FaultRecord } from '../../history/event.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { PlayerOptions } from '../playing/play-plan.ts';
import { contextOf, LEADER, play } from '../testing/play.test.support.ts';
import { addressOf, ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { partitionFlapping } from './network/partition-flapping.ts';
import { partitionMajoritiesRing } from './network/partition-majorities-ring.ts';

useVirtualTime();

type Action = ScheduledFault['action'] & Record<string, unknown>;

/**
 * Injects the faults nested in one another, each during the previous fault. Returns the last record of each, with the
 * outermost first.
 */
async function nest(
  environment: ScriptedEnvironment,
  actions: readonly Action[],
  more: Partial<PlayerOptions> = {},
): Promise<FaultRecord[]> {
  const plan = actions.map((action, at) => ({
    id: `f${at}`,
    startMs: 1000 * at,
    stopMs: 9000 - 1000 * at,
    action,
  }));
  const { lines } = await play(environment, plan, undefined, undefined, undefined, more);
  expect(environment.isWhole).toBe(true);
  return lines.flatMap(({ f, value }) => (f === 'stop' ? [value as FaultRecord] : [])).reverse();
}

function withLeadership(leadership: Leadership): ScriptedEnvironment {
  const environment = Object.assign(new ScriptedEnvironment(), { feels: false });
  environment.system = { ...environment.system, leadership };
  return environment;
}

describe('kill-all', () => {
  it('delays the next fault until the nodes answer again', async () => {
    const environment = new ScriptedEnvironment();
    environment.restart = () => Promise.resolve();
    const plan = [
      { id: 'f1', startMs: 0, stopMs: 3000, action: { kind: 'kill-all' } },
      { id: 'f2', startMs: 5000, stopMs: 8000, action: { kind: 'pause', target: LEADER } },
    ];
    const { lines } = await play(
      environment,
      plan,
      (nowMs) => void (nowMs === 9000 && environment.down.clear()),
    );
    expect(lines.at(-1)?.value).toMatchObject({ id: 'f2', status: 'installed' });
  });

  it('is confirmed only if no node survives', async () => {
    const environment = new ScriptedEnvironment();
    expect(await nest(environment, [{ kind: 'kill-all' }])).toMatchObject([
      { status: 'installed', measured: { nodes: 5 } },
    ]);
    environment.kill = async (node) => void (node !== 'n4' && environment.down.add(node));
    expect(await nest(environment, [{ kind: 'kill-all' }])).toMatchObject([{ reason: 'n4 still responds' }]);
  });
});

describe('a fault on a minority or majority of the nodes', () => {
  const plan = { target: LEADER, order: ['n5', 'n1', 'n4', 'n3', 'n2'] };

  it.each([
    ['kill-minority', ['n1', 'n5'], 'a minority killed: n1 (the leader), n5'],
    ['kill-majority', ['n1', 'n5', 'n4'], 'a majority killed: n1 (the leader), n5, n4'],
    ['pause-minority', ['n1', 'n5'], 'a minority paused: n1 (the leader), n5'],
    ['pause-majority', ['n1', 'n5', 'n4'], 'a majority paused: n1 (the leader), n5, n4'],
  ])('%s hits its target and the nodes that follow it in the plan', async (kind, nodes, description) => {
    const environment = Object.assign(new ScriptedEnvironment(), { leader: 'n1' });
    expect(await nest(environment, [{ kind, ...plan }])).toMatchObject([
      { status: 'installed', nodes, description },
    ]);
  });

  it('is confirmed only if it has affected every one of its nodes', async () => {
    const environment = new ScriptedEnvironment();
    environment.kill = async (node) => void (node !== 'n5' && environment.down.add(node));
    expect(await nest(environment, [{ kind: 'kill-majority', ...plan }])).toMatchObject([
      { reason: 'n5 still responds' },
    ]);
  });
});

describe('a partition', () => {
  it('with a bridge leaves one follower connected to all nodes', async () => {
    const bridge = {
      kind: 'partition-bridge',
      target: { prefer: 'follower', draw: 0.5 },
      order: ['n3', 'n1'],
    };
    expect(await nest(new ScriptedEnvironment(), [bridge])).toMatchObject([
      {
        status: 'installed',
        description: 'n3, n1 separated from n2, n5; n4 reaches all',
        measured: { cutLinks: 8 },
      },
    ]);
  });

  it('that flaps is not mistaken for a cut that leaks', async () => {
    const flap = async (cutMs: number, heals: number): Promise<unknown> => {
      const environment = new ScriptedEnvironment();
      const context = contextOf(environment, 'n1');
      const state = await partitionFlapping.prepare({ target: LEADER, cutMs, healedMs: 1 }, context);
      await partitionFlapping.start(state, context);
      await untilInVirtualTime('the cut to flap', () => state.heals >= heals);
      const evidence = await partitionFlapping.evidence(state, context);
      await partitionFlapping.stop(state, context);
      expect(environment.isWhole).toBe(true);
      return evidence;
    };
    expect(await flap(1, 2)).toMatchObject({ status: 'installed' });
    expect(await flap(3_600_000, 0)).toMatchObject({ status: 'installed', measured: { heals: 1 } });
  });

  it("of three nodes into a ring cuts one of the leader's links", async () => {
    const environment = Object.assign(new ScriptedEnvironment(), {
      nodes: ['n1', 'n2', 'n3'].map(addressOf),
    });
    environment.sends = ({ from, to }) => from === 'n3' || to === 'n3';
    const plan = partitionMajoritiesRing.adapt?.({ order: ['n1', 'n3', 'n2'] }, environment);
    expect(await nest(environment, [{ kind: 'partition-majorities-ring', ...plan }])).toMatchObject([
      { status: 'installed' },
    ]);
  });

  it('does not mention a leader in a system that has none', async () => {
    const oneWay = { kind: 'partition-one-way', target: LEADER, way: 'mute' };
    expect(await nest(withLeadership('none'), [oneWay])).toMatchObject([
      { description: 'n3 can receive but not send' },
    ]);
  });

  it('accepts that a fixed primary keeps its role', async () => {
    expect(await nest(withLeadership('fixed'), [{ kind: 'partition-leader' }])).toMatchObject([
      {
        status: 'installed',
        description: 'the primary n3 separated from all others',
        measured: { keepsRole: true },
      },
    ]);
  });
});

describe('overlapping faults', () => {
  const killN1 = { kind: 'kill', target: { prefer: 'anybody', draw: 0 } };

  it('still confirm a partition if its node is killed after traffic was dropped', async () => {
    const environment = new ScriptedEnvironment();
    const kill = environment.kill.bind(environment);
    environment.kill = (node) => {
      environment.sends = ({ from, to }) => from !== node && to !== node;
      return kill(node);
    };
    const records = await nest(environment, [{ ...killN1, kind: 'partition-one' }, killN1]);
    expect(records).toMatchObject([
      { nodes: ['n1'], status: 'installed' },
      { nodes: ['n1'], status: 'installed' },
    ]);
  });

  it('do not expect a cut to depose the leader while another node is down', async () => {
    const [cut] = await nest(withLeadership('elected'), [{ kind: 'partition-leader' }, killN1]);
    expect(cut?.measured).not.toHaveProperty('leadsAsBefore');
  });

  it('hit different nodes', async () => {
    const jump = { kind: 'clock-jump', target: LEADER, setting: { offsetMs: 9000, rate: 1, clocks: 'wall' } };
    const records = await nest(new ScriptedEnvironment(), [jump, { kind: 'kill', target: LEADER }], {
      spreads: true,
    });
    expect(records.map(({ nodes }) => nodes)).toEqual([['n3'], ['n4']]);
  });
});
