import { describe, expect, it } from 'vitest';

import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  change,
  deliver,
  fits,
  flush,
  forgetLeader,
  hold,
  only,
  release,
  stabilizeAmong,
} from '../testing/internal/scripting.ts';
import { beat, hearRaw, ledByN1, QUICK } from '../testing/internal/stage.ts';

function ask(
  cluster: ScriptedCluster,
  name: string,
  id: number,
  now?: number,
): ReturnType<ScriptedCluster['step']> {
  return cluster.step(name, { type: 'read', id, ...(now === undefined ? {} : { now }) });
}

describe('a read', () => {
  it('on any node sees every entry that was committed before the read was requested', () => {
    const cluster = ledByN1();
    let id = 0;
    for (let round = 0; round < 3; round++)
      for (const name of ['n1', 'n2', 'n3']) {
        cluster.propose('n1', `${round} ${name}`);
        cluster.stabilize();
        const { commit } = cluster.node('n1').view;
        ask(cluster, name, ++id);
        cluster.stabilize();
        expect(cluster.node(name).reads.splice(0)).toEqual([{ id, index: commit }]);
      }
  });

  it("on the leader waits for a majority, for which one follower's answer is enough in a cluster of three", () => {
    const cluster = ledByN1();
    ask(cluster, 'n1', 1);
    expect(cluster.node('n1').reads).toEqual([]);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n3', type: 'heartbeat-response' });
    expect(cluster.node('n1').reads).toEqual([{ id: 1, index: 1 }]);
    // The read is answered only once, however many more heartbeat responses arrive.
    cluster.stabilize();
    beat(cluster, 'n1');
    expect(cluster.node('n1').reads).toHaveLength(1);
  });

  it('in a single-node cluster is answered at once', () => {
    const cluster = ledByN1({ size: 1 });
    expect(only(ask(cluster, 'n1', 1), 'read-ready')).toEqual([{ type: 'read-ready', id: 1, index: 1 }]);
  });

  it("can be served by a learner, but a learner's answer does not help to confirm it", () => {
    const cluster = ledByN1({ size: 2, learners: 1 });
    ask(cluster, 'n1', 1);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n3', type: 'heartbeat-response' });
    expect(cluster.node('n1').reads).toEqual([]);
    cluster.stabilize();
    expect(cluster.node('n1').reads.splice(0)).toEqual([{ id: 1, index: 1 }]);
    cluster.propose('n1', 'x');
    cluster.stabilize();
    ask(cluster, 'n3', 1);
    cluster.stabilize();
    expect(cluster.node('n3').reads).toEqual([{ id: 1, index: 2 }]);
  });

  it('on the only voter is answered at once, even if a learner is down', () => {
    const cluster = ledByN1({ size: 1, learners: 1 });
    cluster.crash('n2');
    expect(only(ask(cluster, 'n1', 1), 'read-ready')).toHaveLength(1);
  });

  it('is answered without any message while the lease lasts, but not after the lease has expired', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { ...QUICK, leaseMs: 8 } });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.elect('n1');
    cluster.step('n1', { type: 'tick', now: 100 });
    cluster.stabilize();
    expect(ask(cluster, 'n1', 1, 107)).toEqual([{ type: 'read-ready', id: 1, index: 1 }]);
    expect(only(ask(cluster, 'n1', 2, 108), 'read-ready')).toEqual([]);
    expect(cluster.network.filter(fits({ type: 'heartbeat-request' }))).toHaveLength(2);
    // A follower's read goes to the leader, even with leases.
    cluster.drop();
    ask(cluster, 'n2', 1, 101);
    expect(cluster.network.map(({ message }) => message.type)).toEqual(['read-request']);
    cluster.stabilize();
    expect(cluster.node('n2').reads).toEqual([{ id: 1, index: 1 }]);
  });

  it('that is forwarded to a deposed leader is neither answered nor forwarded again', () => {
    const cluster = ledByN1();
    ask(cluster, 'n3', 1);
    const late = hold(cluster, { from: 'n3', type: 'read-request' });
    forgetLeader(cluster, 'n2', 'n3');
    cluster.elect('n2');
    cluster.propose('n2', 'x');
    cluster.stabilize();
    release(cluster, late);
    cluster.deliver();
    expect(cluster.network).toEqual([]);
    expect(cluster.node('n3').reads).toEqual([]);
  });

  it('on a follower is refused if the leader changes meanwhile, so that the client can ask the new leader', () => {
    const cluster = ledByN1();
    ask(cluster, 'n3', 4);
    cluster.drop();
    const effects = hearRaw(cluster, 'n3', 'n2', { type: 'heartbeat-request', term: 2, commit: 1, round: 0 });
    expect(only(effects, 'reads-refused')).toMatchObject([{ leader: 'n2' }]);
  });

  it('on a node that knows no leader is refused at once', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: QUICK });
    expect(ask(cluster, 'n1', 1)).toEqual([{ type: 'reads-refused', id: 1, leader: null }]);
  });

  it('on a follower is retried automatically if its answer is lost, and is refused after an election timeout', () => {
    const cluster = ledByN1({ limits: { heartbeatTicks: 2, electionTicks: 20 } });
    const requests = (): number => cluster.network.filter(fits({ from: 'n2', type: 'read-request' })).length;
    ask(cluster, 'n2', 1);
    cluster.tick('n2', 12);
    expect(requests()).toBe(4);
    const [, , , newest] = hold(cluster, { from: 'n2', type: 'read-request' });
    release(cluster, newest === undefined ? [] : [newest]);
    cluster.stabilize();
    expect(cluster.node('n2').reads.splice(0)).toEqual([{ id: 1, index: 1 }]);
    ask(cluster, 'n2', 2);
    let refused: unknown[] = [];
    for (let ticks = 0; ticks < 20 && refused.length === 0; ticks++) {
      hearRaw(cluster, 'n2', 'n1', { type: 'heartbeat-request', term: 1, commit: 1, round: 0 });
      refused = only(cluster.step('n2', { type: 'tick' }), 'reads-refused');
    }
    expect(refused).toMatchObject([{ id: 2, leader: 'n1' }]);
  });
});

describe('a read during a membership change', () => {
  /** n1 begins to remove n2. The read is requested while the joint configuration is in flight to n2. */
  function shrinking(): ScriptedCluster {
    const cluster = ledByN1({ size: 2 });
    change(cluster, 'n1', '-n2');
    flush(cluster, 'n1');
    const joint = hold(cluster, { to: 'n2', type: 'append-request' });
    ask(cluster, 'n1', 1);
    cluster.drop();
    release(cluster, joint);
    deliver(cluster, { to: 'n2' });
    flush(cluster, 'n2');
    deliver(cluster, { from: 'n2' });
    flush(cluster, 'n1');
    cluster.drop();
    return cluster;
  }

  it('that was waiting for a removed voter is answered once a majority of the remaining voters has confirmed it', () => {
    const cluster = shrinking();
    cluster.crash('n2');
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', configuration: { voters: ['n1'] } });
    for (let ticks = 0; ticks < 50; ticks++) {
      cluster.tick('n1');
      flush(cluster, 'n1');
      cluster.drop();
    }
    expect(cluster.node('n1').reads).toHaveLength(1);
  });

  it('that was waiting for a removed voter is answered no later than the next read', () => {
    const cluster = shrinking();
    cluster.crash('n2');
    ask(cluster, 'n1', 2);
    expect(cluster.node('n1').reads.map(({ id }) => id)).toEqual([1, 2]);
  });

  it('is not confirmed by the outgoing voters alone', () => {
    const cluster = ledByN1({ size: 3 });
    cluster.crash('n3');
    change(cluster, 'n1', '-n2');
    stabilizeAmong(cluster, 'n1', 'n2');
    // The joint configuration is in effect. Its new voters are n1 and n3, and n3 is silent.
    const { configuration, commit } = cluster.node('n1').view;
    expect([configuration.voters, configuration.outgoing]).toEqual([
      ['n1', 'n3'],
      ['n1', 'n2', 'n3'],
    ]);
    expect(commit).toBe(1);
    ask(cluster, 'n1', 1);
    stabilizeAmong(cluster, 'n1', 'n2');
    expect(cluster.node('n1').reads).toEqual([]);
    cluster.restart('n3');
    beat(cluster, 'n1');
    expect(cluster.node('n1').reads).toHaveLength(1);
  });
});
