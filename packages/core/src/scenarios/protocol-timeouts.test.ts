import { describe, expect, it } from 'vitest';

import { DEFAULT_LIMITS } from '../raft/config.ts';
import { configuration } from '../raft/configuration.ts';
import { Raft } from '../raft/raft.ts';
import { BLANK } from '../raft/state.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import { names } from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { hearRaw, ledByN1, tickUntil } from '../testing/internal/stage.ts';

describe('election timeouts', () => {
  const CLUSTERS = 200;
  const random = new SeededRandom(1);
  const ids = names('n1', 'n2', 'n3', 'n4', 'n5');

  /** How many ticks each node of a new cluster waits before it asks for pre-votes, as what it is. */
  function timeouts(role: 'follower' | 'candidate'): number[] {
    return ids.map((id) => {
      const bootstrap = configuration(ids);
      const limits = { ...DEFAULT_LIMITS, electionTicks: 10 };
      const raft = new Raft({ ...limits, id, bootstrap, seed: random.uint32() }, BLANK);
      if (role === 'candidate') raft.step({ type: 'campaign' });
      for (let ticks = 1; ; ticks++) {
        raft.step({ type: 'tick' });
        if (raft.view().role === 'pre-candidate') return ticks;
      }
    });
  }

  it.each(['follower', 'candidate'] as const)(
    'of a %s lie anywhere from one to nearly two periods',
    (role) => {
      const seen = new Set<number>();
      for (let count = 0; count < CLUSTERS; count++) for (const ticks of timeouts(role)) seen.add(ticks);
      expect([...seen].sort((a, b) => a - b)).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
    },
  );

  it.each(['follower', 'candidate'] as const)('let mostly one %s come first', (role) => {
    let conflicts = 0;
    for (let count = 0; count < CLUSTERS; count++) {
      const drawn = timeouts(role);
      const shortest = Math.min(...drawn);
      if (drawn.filter((ticks) => ticks === shortest).length > 1) conflicts++;
    }
    // Five draws from ten equally likely ones have their least one twice in 23 of 100 cases.
    expect(conflicts / CLUSTERS).toBeLessThan(0.33);
  });

  it('differ from one election of a node to the next', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { electionTicks: 50 } });
    const drawn = Array.from({ length: 8 }, () =>
      tickUntil(cluster, 'n1', () => {
        const asked = cluster.network.length > 0;
        cluster.drop();
        return asked;
      }),
    );
    expect(new Set(drawn).size).toBeGreaterThan(4);
  });
});

describe('a follower whose way to the leader broke', () => {
  const limits = { heartbeatTicks: 3, electionTicks: 40 };

  function hearLeader(cluster: ScriptedCluster): void {
    cluster.tick('n1', 30);
    cluster.stabilize();
  }

  /** How many ticks of silence it takes until n2 asks for pre-votes, once it has lost its way to `peer`. */
  function patience(cluster: ScriptedCluster, peer: string): number {
    hearLeader(cluster);
    cluster.step('n2', { type: 'unreachable', peer: cluster.node(peer).id });
    return tickUntil(cluster, 'n2', () => cluster.node('n2').view.role === 'pre-candidate');
  }

  it('waits for two to four heartbeats, as chance will have it', () => {
    const seen = new Set<number>();
    for (let seed = 1; seed <= 100; seed++) seen.add(patience(ledByN1({ limits, seed }), 'n1'));
    expect([...seen].sort((a, b) => a - b)).toEqual([6, 7, 8, 9, 10, 11]);
  });

  it('is supported by one that lost it as well, and by no other', () => {
    const cluster = ledByN1({ limits, size: 5 });
    cluster.crash('n1');
    cluster.step('n3', { type: 'unreachable', peer: cluster.node('n1').id });
    for (const name of ['n3', 'n4']) cluster.tick(name, 6);
    hearRaw(cluster, 'n3', 'n2', { type: 'pre-vote-request', term: 2, last: { index: 1, term: 1 } });
    hearRaw(cluster, 'n4', 'n2', { type: 'pre-vote-request', term: 2, last: { index: 1, term: 1 } });
    const answers = cluster.network.filter(({ message }) => message.type === 'pre-vote-response');
    expect(answers.map(({ from, message }) => [from, message])).toMatchObject([
      ['n3', { granted: true }],
      ['n4', { granted: false }],
    ]);
  });

  it('waits as long as ever once it has heard the leader again', () => {
    const cluster = ledByN1({ limits });
    cluster.step('n2', { type: 'unreachable', peer: cluster.node('n1').id });
    hearLeader(cluster);
    cluster.tick('n2', 39);
    expect(cluster.node('n2').view).toMatchObject({ role: 'follower', leader: 'n1' });
  });

  it('waits as long as ever where it lost somebody else', () => {
    expect(patience(ledByN1({ limits }), 'n3')).toBeGreaterThanOrEqual(40);
  });

  it('waits as long as ever where leaders rely on it', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { ...limits, leaseMs: 300 } });
    for (const name of ['n2', 'n3']) cluster.tick(name, 40);
    tickUntil(cluster, 'n1', ({ view }) => view.role === 'pre-candidate');
    cluster.stabilize();
    expect(patience(cluster, 'n1')).toBeGreaterThanOrEqual(40);
  });

  it('never waits for longer than without', () => {
    expect(patience(ledByN1({ limits: { heartbeatTicks: 30, electionTicks: 40 } }), 'n1')).toBeLessThan(80);
  });
});
