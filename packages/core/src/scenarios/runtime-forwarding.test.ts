import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { afterEach, describe, expect, it } from 'vitest';

import { ForwardedProposals } from '../node/forwarded-proposals.ts';
import type { Message } from '../raft/message.ts';
import { logIndex, term, type Entry } from '../raft/types.ts';
import type { Member } from './lab-cluster.test.support.ts';
import { ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';

type Server = Member<Ledger, string>;

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

const UNKNOWN = { ok: false, error: { code: 'outcome_unknown', retryable: false } };

interface Cast {
  readonly leader: Server;
  /** The follower that forwards commands. */
  readonly follower: Server;
  readonly other: Server;
}

async function cast(node: object = {}): Promise<Cast> {
  cluster = await ledgers(3, { node: { forwardProposals: true, ...node } });
  await one(cluster, 'first');
  const leader = await cluster.elected();
  const [follower, other] = cluster.followersOf(leader);
  if (follower === undefined || other === undefined) throw new Error('expected three servers');
  return { leader, follower, other };
}

/**
 * Intercepts the messages of one type, and delivers such a message only if `take` returns true. Other messages are
 * delivered as usual.
 */
function divert(
  type: Message['type'],
  take: (from: Server['id'], to: Server['id'], message: Message) => boolean,
): void {
  cluster.hub.watch = (from, to, message) => message.type !== type || take(from, to, message);
}

function timesApplied(text: string): number {
  return Math.max(...cluster.members.map(({ machine }) => machine.texts.filter((t) => t === text).length));
}

describe('commands that a follower forwards', () => {
  it("are answered in order by the follower's own state machine", async () => {
    const { follower } = await cast();
    const texts = ['a', 'b', 'c', 'd'];
    const asked = texts.map((text) => cluster.propose(follower, text));
    await cluster.until(() => asked.every(({ outcome }) => outcome !== null));
    const indices = asked.map(({ outcome }, position) => {
      expect(outcome).toMatchObject({ ok: true, result: texts[position] });
      return outcome?.ok === true ? outcome.index : 0;
    });
    expect(indices).toEqual(indices.map((_, position) => (indices[0] ?? 0) + position));
    expect(follower.machine.texts, 'applied here by the time it is answered').toEqual(['first', ...texts]);
  });

  it('do not wait for the next heartbeat if they commit just before the follower acknowledges them', async () => {
    const { leader, follower } = await cast({ heartbeatMs: 400, electionTimeoutMs: 2_000 });
    divert('append-accepted', (from, to, message) => {
      if (from === follower.id) cluster.hub.deliver(from, to, message, 2);
      return from !== follower.id;
    });
    const asked = cluster.propose(follower, 'x');
    await cluster.until(() => leader.machine.texts.includes('x'));
    await cluster.run(50);
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  it('fail once with outcome_unknown if the answer is lost, although they may have been executed', async () => {
    const { follower } = await cast();
    divert('propose-accepted', () => false);
    const asked = cluster.propose(follower, 'x');
    await cluster.settled(asked);
    await cluster.run(2_000);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
    expect(timesApplied('x')).toBe(1);
  });

  it('fail once with outcome_unknown if the request is lost', async () => {
    const { follower } = await cast();
    divert('propose-request', () => false);
    const asked = cluster.propose(follower, 'x');
    await cluster.settled(asked);
    cluster.hub.watch = () => true;
    await cluster.run(2_000);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
    expect(timesApplied('x'), 'nobody sends it again').toBe(0);
  });

  it('are executed only once, even if duplicates of the request arrive much later', async () => {
    const { leader, follower } = await cast();
    divert('propose-request', (from, to, message) => {
      for (const delay of [1, 2, 900]) cluster.hub.deliver(from, to, message, delay);
      return false;
    });
    const asked = cluster.propose(follower, 'x');
    await cluster.settled(asked);
    await cluster.run(2_000);
    expect(asked).toMatchObject({ outcome: { ok: true, result: 'x' }, settled: 1 });
    expect(timesApplied('x')).toBe(1);
    const ignored = leader.events.filter((event) => event.type === 'ignored' && event.reason === 'repeated');
    expect(ignored).toHaveLength(2);
    expect(leader.node?.metrics().ignored.repeated).toBe(2);
  });

  it('are executed only once if a duplicate of the request reaches the next leader', async () => {
    const { leader, follower, other } = await cast();
    const kept: Message[] = [];
    divert('propose-request', (_from, _to, message) => {
      kept.push(message);
      return true;
    });
    const asked = cluster.propose(follower, 'x');
    await cluster.settled(asked);
    await cluster.transfer(leader, other);
    await one(cluster, 'y');
    for (const message of kept) cluster.hub.deliver(follower.id, other.id, message, 1);
    await one(cluster, 'z');
    expect(asked).toMatchObject({ outcome: { ok: true }, settled: 1 });
    expect(timesApplied('x')).toBe(1);
  });

  it("are answered only once if the leader's answer is both late and duplicated", async () => {
    const { follower } = await cast();
    divert('propose-accepted', (from, to, message) => {
      for (const delay of [300, 310]) cluster.hub.deliver(from, to, message, delay);
      return false;
    });
    const asked = cluster.propose(follower, 'x');
    await cluster.until(() => follower.machine.texts.includes('x'));
    expect(asked.outcome).toBeNull();
    await cluster.settled(asked);
    await cluster.run(1_000);
    expect(asked).toMatchObject({ outcome: { ok: true, result: 'x' }, settled: 1 });
  });

  it('fail once with outcome_unknown if the leader changes before the answer arrives', async () => {
    const { leader, follower } = await cast();
    divert('propose-accepted', (from, to, message) => {
      cluster.hub.deliver(from, to, message, 450);
      return false;
    });
    const asked = cluster.propose(follower, 'x');
    await cluster.run(20);
    leader.node?.stepDown();
    await cluster.settled(asked);
    await cluster.run(2_000);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
    expect(timesApplied('x')).toBe(1);
  });

  /**
   * The leader appends three commands and tells the follower so, and is then cut off before any other node has the
   * entries.
   */
  async function takenAndLost(): Promise<readonly ReturnType<typeof cluster.propose>[]> {
    const { leader, follower } = await cast();
    let answered = false;
    cluster.hub.watch = (from, _to, { type }) => {
      if (type === 'propose-accepted') answered = true;
      return from !== leader.id || type !== 'append-request';
    };
    const asked = ['x', 'y', 'z'].map((text) => cluster.propose(follower, text));
    await cluster.until(() => answered);
    await cluster.run(5);
    cluster.hub.cut.add(leader.id);
    await cluster.until(() => cluster.leader !== undefined);
    return asked;
  }

  it('fail as retryable if other entries took their indexes, because they certainly were not executed', async () => {
    const [x, ...others] = await takenAndLost();
    for (let count = 0; count < 5; count++) await one(cluster, `${count}`, 2);
    await cluster.run(1_000);
    expect(x, 'in whose place the next leader put the entry that opens its term').toMatchObject({
      settled: 1,
    });
    for (const { outcome, settled } of others) {
      expect(outcome).toMatchObject({ ok: false, error: { retryable: true } });
      expect(settled).toBe(1);
    }
    cluster.hub.heal();
    await one(cluster, 'last');
    for (const text of ['x', 'y', 'z']) expect(timesApplied(text)).toBe(0);
  });

  // Applying a batch without commands must not be mistaken for restoring a snapshot, which would make the outcome
  // unknown.
  it("also fail as retryable if the next leader's no-op entry took their index", async () => {
    const [x] = await takenAndLost();
    await one(cluster, 'next', 2);
    await cluster.run(1_000);
    expect(x?.outcome).toMatchObject({ ok: false, error: { retryable: true } });
  });

  it('fail instead of waiting forever if the next leader has no entries at their indexes', async () => {
    const asked = await takenAndLost();
    await cluster.run(10_000);
    for (const { outcome, settled } of asked) {
      expect(outcome, 'nobody can have executed them').toMatchObject({
        ok: false,
        error: { code: 'not_leader', retryable: true },
      });
      expect(settled).toBe(1);
    }
  });

  it('fail with outcome_unknown if no leader tells the follower their outcome', async () => {
    const { leader, follower } = await cast();
    let isTaken = false;
    cluster.hub.watch = (_from, to, { type }) => {
      if (type === 'propose-accepted') isTaken = true;
      return to !== follower.id || type !== 'append-request';
    };
    const asked = cluster.propose(follower, 'x');
    await cluster.until(() => isTaken);
    await cluster.run(5);
    cluster.hub.cut.add(follower.id);
    await cluster.until(() => leader.machine.texts.includes('x'));
    expect(asked.outcome).toBeNull();
    await cluster.settled(asked);
    await cluster.run(2_000);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
  });

  it('fail with outcome_unknown if a snapshot arrives instead of their entries', async () => {
    const { leader, follower } = await cast({
      snapshotEveryEntries: 5,
      keepEntries: 0,
      keepEntriesForSlow: 0,
    });
    const asked = cluster.propose(follower, 'x');
    let answered = false;
    cluster.hub.watch = (_from, to, { type }) => {
      if (type === 'propose-accepted') answered = true;
      return to !== follower.id || type !== 'append-request';
    };
    await cluster.until(() => answered);
    await cluster.run(5);
    expect(asked.outcome).toBeNull();
    cluster.hub.watch = () => true;
    cluster.hub.cut.add(follower.id);
    for (let count = 0; count < 12; count++) await one(cluster, `${count}`, 2);
    expect(leader.node?.status().snapshot).toBeGreaterThan(10);
    cluster.hub.heal();
    await cluster.settled(asked);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
    expect(follower.events.some(({ type }) => type === 'snapshot-installed')).toBe(true);
    expect(timesApplied('x')).toBe(1);
  });

  it('are refused as busy when the leader has too much to commit, and nothing is appended', async () => {
    const { leader, follower, other } = await cast({ maxUncommittedBytes: 100 });
    cluster.hub.blocked.add(`${other.id} ${leader.id}`).add(`${follower.id} ${leader.id}`);
    cluster.propose(leader, 'x'.repeat(90));
    await cluster.run(10);
    cluster.hub.blocked.delete(`${follower.id} ${leader.id}`);
    follower.log.stuck = true;
    const asked = cluster.propose(follower, 'y'.repeat(20));
    await cluster.settled(asked);
    expect(asked.outcome).toMatchObject({ ok: false, error: { code: 'busy', retryable: true } });
  });

  it('fail with outcome_unknown if the follower stops', async () => {
    const { follower } = await cast();
    divert('propose-request', () => false);
    const asked = cluster.propose(follower, 'x');
    await cluster.run(10);
    await follower.node?.stop();
    await cluster.run(10);
    expect(asked).toMatchObject({ outcome: UNKNOWN, settled: 1 });
  });

  it('after a restart are not mistaken for duplicates of commands that were forwarded before the restart', async () => {
    const { follower } = await cast();
    for (const text of ['a', 'b', 'c']) {
      const asked = await cluster.settled(cluster.propose(follower, text));
      expect(asked.outcome).toMatchObject({ ok: true });
    }
    await cluster.restart(follower);
    await cluster.until(() => follower.node?.status().leader !== null);
    const asked = await cluster.settled(cluster.propose(follower, 'd'));
    expect(asked.outcome, 'its numbers begin anew').toMatchObject({ ok: true, result: 'd' });
    expect(timesApplied('d')).toBe(1);
  });

  it('are not settled by an answer that was sent to the follower before it restarted', async () => {
    const { follower } = await cast();
    let late: (() => void) | null = null;
    divert('propose-accepted', (from, to, message) => {
      late = () => cluster.hub.deliver(from, to, message, 1);
      return false;
    });
    cluster.propose(follower, 'before');
    await cluster.run(20);
    await cluster.restart(follower);
    await cluster.until(() => follower.machine.texts.includes('before'));
    divert('propose-request', () => false);
    const asked = cluster.propose(follower, 'after');
    await cluster.run(20);
    expect(late).not.toBeNull();
    (late as (() => void) | null)?.();
    await cluster.run(20);
    expect(asked.outcome).toBeNull();
    await cluster.settled(asked);
    expect(asked.outcome, 'this one never left').toMatchObject(UNKNOWN);
    expect(timesApplied('after')).toBe(0);
  });

  it('are refused at once if no leader is known', async () => {
    const { leader, follower, other } = await cast();
    cluster.hub.partition([leader.id], [follower.id], [other.id]);
    await cluster.run(2_000);
    const asked = await cluster.settled(cluster.propose(follower, 'x'));
    expect(asked.outcome).toMatchObject({ ok: false, error: { code: 'not_leader', leader: null } });
  });

  it("are counted as proposed in the leader's metrics", async () => {
    const { leader, follower } = await cast();
    const before = leader.node?.metrics();
    await cluster.settled(cluster.propose(follower, 'xyz'));
    const after = leader.node?.metrics();
    expect((after?.proposed ?? 0) - (before?.proposed ?? 0)).toBe(1);
    expect((after?.proposedBytes ?? 0) - (before?.proposedBytes ?? 0)).toBe(3);
  });
});

describe("the results that a follower keeps in case the leader's answer is late", () => {
  const entry = (index: number): Entry => {
    return { index: logIndex(index), term: term(1), kind: 'command', data: new Uint8Array(0) };
  };
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;

  it('are freed once no late answer can need them, however many commands are forwarded', async () => {
    const forwarded = new ForwardedProposals<object>();
    const results: WeakRef<object>[] = [];
    forwarded.asked(0, [() => undefined]);
    for (let index = 1; index <= 1_000; index++) {
      forwarded.asked(index, [() => undefined]);
      const result = { index };
      results.push(new WeakRef(result));
      forwarded.applied(entry(index), result);
      forwarded.appended(index - 1, logIndex(index), term(1), logIndex(index));
    }
    // The target of a weak reference stays alive at least until the end of the task that created the reference.
    await new Promise((resolve) => setImmediate(resolve));
    collectGarbage();
    expect(results.filter((result) => result.deref() !== undefined).length).toBeLessThan(10);
  });
});
