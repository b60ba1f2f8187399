import { describe, expect, it, vi } from 'vitest';

import { encodeEntry } from '../machine/entries.ts';
import { MAX_SESSIONS, SESSION_WINDOW } from '../machine/limits.ts';
import { EPOCH, Journal, TestCluster } from './cluster.test.support.ts';

const DAY = 86_400_000;
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const atLevel = (level: number): Journal => Object.assign(new Journal(), { level });

describe('read', () => {
  it('gives a result that shares nothing with the state', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const { calls } = cluster.at(0);
    await cluster.run(calls.propose({ list: [2, 1] }));
    const items = await cluster.run(calls.read((journal) => journal.items as { list: number[] }[]));
    await cluster.run(calls.propose('later'));
    expect(items).toHaveLength(1);
    items[0]?.list.sort();
    expect(await cluster.items()).toEqual([{ list: [2, 1] }, 'later']);
  });

  it('refuses a query that returns the state machine itself', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const { code, message } = await cluster.failure(cluster.at(0).calls.read((journal) => journal));
    expect(`${code}: ${message}`).toMatch(/^invalid_argument: .*result is an instance of Journal/);
  });
});

describe('propose', () => {
  it('runs thousands of calls on a follower in order, across a change of leader', async () => {
    const cluster = await TestCluster.start();
    const [leader, follower] = await cluster.byRole();
    const all = Promise.all(upTo(4_200).map((item) => follower.calls.propose(item)));
    leader.node.subscribe(({ type }) => void (type === 'snapshot-taken' && cluster.hub.cut.add(leader.id)));
    expect((await cluster.run(all)).map(({ count }) => count - 1)).toEqual(upTo(4_200));
    expect(follower.node.status().leader).not.toBe(leader.id);
  });

  it("does not let a fenced command keep a slab of Node's buffer pool alive in the log", async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const { calls, machine } = cluster.at(0);
    const apply = vi.spyOn(machine, 'apply');
    await cluster.run(calls.propose('fenced', {}, () => undefined));
    const data = apply.mock.lastCall?.[0].at(-1)?.data ?? new Uint8Array(0);
    expect(Buffer.from(data).toString()).toContain('fenced');
    expect(data.buffer.byteLength).toBe(data.length);
  });

  it('applies the command as it was at the time of the call, even if the caller changes it later', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const command = { list: [1] };
    const result = cluster.at(0).calls.propose(command);
    command.list.push(2);
    await cluster.run(result);
    expect(await cluster.items()).toEqual([{ list: [1] }]);
  });

  it('returns the original result for a retry on another member, even after many more commands', async () => {
    const cluster = await TestCluster.start();
    const [leader, follower] = await cluster.byRole();
    await cluster.run(leader.calls.propose('first'));
    const abort = new AbortController();
    const lost = leader.calls.propose('lost', { signal: abort.signal });
    cluster.clock.runDeferred();
    abort.abort();
    const error = await cluster.failure(lost);
    expect(error).toMatchObject({ code: 'outcome_unknown', retryable: false });
    await cluster.run(Promise.all(upTo(SESSION_WINDOW + 5).map((item) => leader.calls.propose(item))));
    await cluster.run(leader.calls.propose('in the next session'));
    expect(await cluster.run(follower.calls.propose('lost', error.retry))).toMatchObject({ count: 2 });
    expect((await cluster.failure(follower.calls.propose('other', error.retry))).code).toBe(
      'proposal_conflict',
    );
  });

  it('fails with a timeout, and not an unknown outcome, if nothing was sent', async () => {
    const cluster = await TestCluster.start();
    cluster.hub.cut.add(cluster.at(0).id);
    const error = await cluster.failure(cluster.at(0).calls.propose(1, { timeoutMs: 900 }));
    expect(error).toMatchObject({ code: 'timeout', retryable: true, retry: undefined });
    expect(error.message).toContain('no leader is known');
    cluster.hub.cut.clear();
    await cluster.run(cluster.at(0).calls.propose(2, { timeoutMs: Infinity }));
    expect(await cluster.items()).toEqual([2]);
  });

  it('opens a session on first use, and a new one when that session has expired', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const { calls, node } = cluster.at(0);
    expect(await cluster.items()).toEqual([]);
    // The log holds only the leader's first entry and the entry that raises the format.
    expect(node.status().last).toBe(2);
    await cluster.run(calls.propose('a'));
    const session = await cluster.run(calls.openSession());
    const open = encodeEntry('json', { type: 'open-session', isInternal: false });
    for (let count = 0; count < MAX_SESSIONS; count++) node.propose(open, () => undefined);
    await cluster.run(Promise.all([calls.propose('b'), calls.propose('c')]));
    expect((await cluster.failure(calls.propose('d', { session, sequence: 1 }))).code).toBe(
      'session_expired',
    );
    expect(await cluster.items()).toEqual(['a', 'b', 'c']);
  });

  it('refuses a command if too many bytes are already waiting', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const bytes = { apply: () => [0], snapshot: () => new Uint8Array(0), restore: () => Promise.resolve() };
    await cluster.restart(0, bytes);
    const { calls } = cluster.at(0);
    const all = Promise.allSettled(upTo(17).map(() => calls.propose(new Uint8Array(4 * 1024 * 1024))));
    calls.close();
    expect((await all).slice(15)).toMatchObject([
      { reason: { code: 'stopped' } },
      { reason: { code: 'busy' } },
    ]);
  });
});

describe('the calls of a replica', () => {
  it('refuse invalid arguments without stopping the node', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const { calls } = cluster.at(0);
    const wrong: [() => Promise<unknown>, string][] = [
      [() => calls.propose(1, (() => 0) as never), 'takes no callback'],
      [() => calls.propose(1, null as never), 'must be an object'],
      [() => calls.propose(1, { timeout: 5 } as never), 'no option "timeout"'],
      [() => calls.propose(1, { timeoutMs: NaN }), 'timeoutMs must be'],
      [() => calls.propose(1, { signal: {} as never }), 'signal must be'],
      [() => calls.propose(1, { session: 4 }), 'sequence must be'],
      [() => calls.propose(1, { sequence: 4 }), 'session must be'],
      [() => calls.propose(1, { level: 2 }), 'from 1 to 1'],
      [() => calls.propose(undefined), 'command is undefined'],
      [() => calls.read('items' as never), 'takes a function'],
      [() => calls.read(() => Promise.reject(new Error('late'))), 'must be synchronous'],
    ];
    for (const [call, words] of wrong) {
      const { code, message } = await cluster.failure(call());
      expect(`${code}: ${message}`).toMatch(new RegExp(`^invalid_argument: .*${words}`));
    }
    await expect(cluster.run(calls.read(() => JSON.parse('{') as unknown))).rejects.toThrow(SyntaxError);
    expect(await cluster.items()).toEqual([]);
  });

  it('are refused once a drain has begun, while those in flight still finish', async () => {
    const cluster = await TestCluster.start();
    const { calls } = cluster.at(0);
    const inFlight = calls.propose(1);
    const drained = calls.drain(5_000);
    expect((await cluster.failure(calls.propose(2))).code).toBe('stopped');
    await cluster.run(drained);
    calls.close();
    expect(await inFlight).toMatchObject({ count: 1 });
  });

  it('add nothing to the log if the state machine is of the wrong kind', async () => {
    const cluster = await TestCluster.start();
    const [leader, follower] = await cluster.byRole();
    await cluster.run(leader.calls.propose(1));
    const at = cluster.members.indexOf(follower);
    await cluster.restart(at, { apply: () => [0], snapshot: () => new Uint8Array(0), restore: () => 0 });
    const { calls, node } = cluster.at(at);
    const propose = vi.spyOn(node, 'propose');
    const session = calls.openSession().catch(String);
    expect((await cluster.failure(calls.propose(Uint8Array.of(1)))).message).toContain(
      'cannot switch between JSON and bytes',
    );
    expect(await session).toContain('cannot switch between JSON and bytes');
    expect(propose).not.toHaveBeenCalled();
    expect(await cluster.run(leader.calls.propose(2))).toMatchObject({ count: 2 });
  });
});

describe("the cluster's level", () => {
  it('has already been raised when the first command of a new cluster runs', async () => {
    const cluster = await TestCluster.start({ levels: [2, 2, 2] });
    cluster.knowsLevels = false;
    await cluster.byRole();
    cluster.clock.schedule(500, () => (cluster.knowsLevels = true));
    const results = Promise.all(cluster.members.map(({ calls }) => calls.propose(1, { level: 2 })));
    expect((await cluster.run(results)).map(({ level }) => level)).toEqual([2, 2, 2]);
  });

  it('rises when the last member is upgraded, after which a downgraded member stops', async () => {
    const cluster = await TestCluster.start({ levels: [2, 2, 1] });
    const { calls } = cluster.at(0);
    expect((await cluster.failure(calls.propose('early', { level: 2 }))).code).toBe('level_not_reached');
    expect(await cluster.run(calls.propose('old'))).toMatchObject({ count: 1, level: 1 });
    await cluster.restart(2, atLevel(2));
    await cluster.clock.advanceUntil(() => cluster.at(2).machine.level === 2);
    expect(await cluster.run(calls.propose('new', { level: 2 }))).toMatchObject({ count: 2, level: 2 });
    await cluster.restart(2, atLevel(1));
    expect((await cluster.failure(cluster.at(2).calls.ready())).cause).toMatchObject({
      code: 'release_too_old',
    });
    await cluster.run(
      cluster
        .at(1)
        .calls.ready()
        .then(() => cluster.at(1).node.takeSnapshot()),
    );
    await expect(cluster.restart(1, atLevel(1))).rejects.toThrow('knows only level 1');
  });
});

describe('the time of a command', () => {
  async function errorOf(cluster: TestCluster, at: number, shift = 0): Promise<number> {
    const { time } = await cluster.run(cluster.at(at).calls.propose(0));
    return Math.abs(time - (EPOCH + shift + cluster.clock.wallNow()));
  }

  it.each([1, 3])('stays correct when all clocks jump by a day (members: %i)', async (size) => {
    const cluster = await TestCluster.start({ size });
    expect(await errorOf(cluster, 0)).toBeLessThan(500);
    cluster.skews.fill(DAY);
    await cluster.wait(46_000);
    expect(await errorOf(cluster, 0, DAY)).toBeLessThan(500);
  });

  it.each([50_000, 5_000, -50_000])(
    'advances for all members while one clock is off by %i ms',
    async (ms) => {
      const cluster = await TestCluster.start();
      cluster.skews[2] = ms;
      for (const at of [0, 0, 2, 0, 1, 2, 2, 2, 0]) {
        await cluster.wait(2_000);
        expect(await errorOf(cluster, at)).toBeLessThan(500);
      }
    },
  );

  it.each([3_650, -3_650])('ignores one clock that is off by %i days', async (days) => {
    const cluster = await TestCluster.start();
    cluster.skews[0] = days * DAY;
    for (const at of [0, 1, 0, 2, 0]) expect(await errorOf(cluster, at)).toBeLessThan(1_000);
    cluster.skews[0] = 0;
    cluster.skews[1] = days * DAY;
    await cluster.run(cluster.at(0).calls.propose(0));
    for (const at of [1, 2]) expect(await errorOf(cluster, at)).toBeLessThan(1_000);
  });
});
