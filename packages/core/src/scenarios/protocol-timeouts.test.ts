import { describe, expect, it } from 'vitest';

import { DEFAULT_LIMITS } from '../raft/config.ts';
import { configuration } from '../raft/configuration.ts';
import { Raft } from '../raft/raft.ts';
import { BLANK } from '../raft/state.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import { at, forgetLeader, names } from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { hearRaw, ledByN1, tickUntil } from '../testing/internal/stage.ts';

/** Counts the ticks until `name` next asks for pre-votes. Nothing that it sends arrives. */
function ticksUntilNextAttempt(cluster: ScriptedCluster, name: string): number {
  cluster.drop();
  return tickUntil(cluster, name, () =>
    cluster.network.some(({ message }) => message.type === 'pre-vote-request'),
  );
}

describe('election timeouts', () => {
  const CLUSTERS = 200;
  const random = new SeededRandom(1);
  const ids = names('n1', 'n2', 'n3', 'n4', 'n5');

  /** How many ticks each node of a new cluster waits in the given role before it asks for pre-votes. */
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
    'of a %s range from the configured timeout to just under twice that timeout',
    (role) => {
      const seen = new Set<number>();
      for (let count = 0; count < CLUSTERS; count++) for (const ticks of timeouts(role)) seen.add(ticks);
      expect([...seen].sort((a, b) => a - b)).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
    },
  );

  it.each(['follower', 'candidate'] as const)('usually expire on one %s before all the others', (role) => {
    let conflicts = 0;
    for (let count = 0; count < CLUSTERS; count++) {
      const drawn = timeouts(role);
      const shortest = Math.min(...drawn);
      if (drawn.filter((ticks) => ticks === shortest).length > 1) conflicts++;
    }
    // Among five random draws from ten equally likely values, the smallest value occurs more than once in 23 % of the
    // cases.
    expect(conflicts / CLUSTERS).toBeLessThan(0.33);
  });

  it('are drawn again for each attempt of the same node', () => {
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

describe('the wait between elections', () => {
  /** The backoff factor, in election timeouts, that a random wait of `ticks` must have been based on. */
  function backoffOf(ticks: number): number {
    return 2 ** Math.floor(Math.log2(ticks / 10));
  }

  it('doubles with each term that ends without a leader, up to eight election timeouts', () => {
    const cluster = ledByN1();
    const waits = Array.from({ length: 6 }, () => {
      cluster.step('n2', { type: 'campaign' });
      return backoffOf(ticksUntilNextAttempt(cluster, 'n2'));
    });
    expect(waits).toEqual([1, 2, 4, 8, 8, 8]);
  });

  it('also grows on a node that only votes, until that node hears from a leader', () => {
    const cluster = ledByN1();
    forgetLeader(cluster, 'n2', 'n3');
    for (const term of [2, 3, 4])
      hearRaw(cluster, 'n2', 'n3', { type: 'vote-request', term, last: at(1, 1), transfer: false });
    expect(backoffOf(ticksUntilNextAttempt(cluster, 'n2'))).toBe(4);
    for (let times = 0; times < 4; times++) cluster.step('n3', { type: 'campaign' });
    cluster.stabilize();
    expect(cluster.node('n2').view.leader).toBe('n3');
    expect(backoffOf(ticksUntilNextAttempt(cluster, 'n2'))).toBe(1);
  });

  it('does not grow on a node that is cut off', () => {
    const cluster = ledByN1();
    const waits = Array.from({ length: 6 }, () => backoffOf(ticksUntilNextAttempt(cluster, 'n2')));
    expect(waits).toEqual([1, 1, 1, 1, 1, 1]);
  });
});

describe('a follower whose connection to the leader broke', () => {
  const limits = { heartbeatTicks: 3, electionTicks: 40 };

  function hearLeader(cluster: ScriptedCluster): void {
    cluster.tick('n1', 30);
    cluster.stabilize();
  }

  /** How many ticks of silence pass until n2 asks for pre-votes, after its connection to `peer` has broken. */
  function patience(cluster: ScriptedCluster, peer: string): number {
    hearLeader(cluster);
    cluster.step('n2', { type: 'unreachable', peer: cluster.node(peer).id });
    return tickUntil(cluster, 'n2', () => cluster.node('n2').view.role === 'pre-candidate');
  }

  it('waits for a random time of two to four heartbeat intervals', () => {
    const seen = new Set<number>();
    for (let seed = 1; seed <= 100; seed++) seen.add(patience(ledByN1({ limits, seed }), 'n1'));
    expect([...seen].sort((a, b) => a - b)).toEqual([6, 7, 8, 9, 10, 11]);
  });

  it('waits for a whole election timeout once its first attempt has failed', () => {
    const cluster = ledByN1({ limits });
    patience(cluster, 'n1');
    expect(ticksUntilNextAttempt(cluster, 'n2')).toBeGreaterThanOrEqual(40);
  });

  it('gets pre-votes only from nodes that have lost their connection to the leader too', () => {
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

  it('waits for the full election timeout once it has heard from the leader again', () => {
    const cluster = ledByN1({ limits });
    cluster.step('n2', { type: 'unreachable', peer: cluster.node('n1').id });
    hearLeader(cluster);
    cluster.tick('n2', 39);
    expect(cluster.node('n2').view).toMatchObject({ role: 'follower', leader: 'n1' });
  });

  it('waits for the full election timeout if the broken connection was to another peer instead', () => {
    expect(patience(ledByN1({ limits }), 'n3')).toBeGreaterThanOrEqual(40);
  });

  it('waits for the full election timeout if leases are used', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { ...limits, leaseMs: 300 } });
    for (const name of ['n2', 'n3']) cluster.tick(name, 40);
    tickUntil(cluster, 'n1', ({ view }) => view.role === 'pre-candidate');
    cluster.stabilize();
    expect(patience(cluster, 'n1')).toBeGreaterThanOrEqual(40);
  });

  it('never waits longer than it would with an intact connection', () => {
    expect(patience(ledByN1({ limits: { heartbeatTicks: 30, electionTicks: 40 } }), 'n1')).toBeLessThan(80);
  });
});
