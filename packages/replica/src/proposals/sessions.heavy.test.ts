import { describe, expect, it } from 'vitest';

import { IDLE_MS, MAX_SESSIONS } from '../machine/limits.ts';
import { Journal, TestCluster, type TestMember } from './cluster.test.support.ts';

const PADDING = 'x'.repeat(100_000);
/** Enough large answers that the next check finds the memory limit exceeded. */
const MANY = 600;

/** Answers the command `large` with 100 kB. */
class LargeAnswers extends Journal {
  override apply(...[command, context]: Parameters<Journal['apply']>): ReturnType<Journal['apply']> {
    return { ...super.apply(command, context), ...(command === 'large' && { padding: PADDING }) };
  }
}

async function start(): Promise<TestMember & { cluster: TestCluster }> {
  const cluster = await TestCluster.start({ size: 1, snapshotEveryEntries: 1_000_000 });
  await cluster.restart(0, new LargeAnswers());
  await cluster.run(cluster.at(0).calls.propose('first'));
  return { ...cluster.at(0), cluster };
}

function times<Value>(count: number, call: (sequence: number) => Promise<Value>): Promise<Value[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => call(at + 1)));
}

describe('a client with a session', () => {
  it('frees exactly the answers that it has acknowledged', async () => {
    const { cluster, calls } = await start();
    const session = await cluster.run(calls.openSession());
    const [, second] = await cluster.run(times(2, (sequence) => calls.propose('a', { session, sequence })));
    await cluster.run(calls.propose('b', { session, sequence: 3, acknowledged: 1 }));
    expect((await cluster.failure(calls.propose('a', { session, sequence: 1 }))).code).toBe(
      'session_expired',
    );
    expect(await cluster.run(calls.propose('a', { session, sequence: 2 }))).toEqual(second);
    await expect(calls.propose('c', { session, sequence: 4, acknowledged: 4 })).rejects.toThrow(
      'below sequence',
    );
    await expect(calls.propose('c', { acknowledged: 1 })).rejects.toThrow('session must be');
  });

  it('can close the session on any member, once all members support closing sessions', async () => {
    const cluster = await TestCluster.start({ format: 1 });
    const [{ calls }, other] = [cluster.at(0), cluster.at(1)];
    const session = await cluster.run(calls.openSession());
    expect((await cluster.failure(other.calls.closeSession(session))).code).toBe('level_not_reached');
    await cluster.run(calls.propose('a', { session, sequence: 1 }));
    cluster.format = 2;
    await cluster.wait(1_000);
    await cluster.run(times(2, () => other.calls.closeSession(session)));
    expect((await cluster.failure(calls.propose('a', { session, sequence: 1 }))).code).toBe(
      'session_expired',
    );
    await expect(calls.closeSession('1' as never)).rejects.toThrow('takes a number from openSession()');
  });
});

describe('at the memory limit for answers', () => {
  it('clients that have left lose their answers before an active client does', async () => {
    const { cluster, calls } = await start();
    const departed = await cluster.run(times(MANY, () => calls.openSession()));
    await cluster.run(
      Promise.all(departed.map((session) => calls.propose('large', { session, sequence: 1 }))),
    );
    await cluster.wait(IDLE_MS + 1);
    const session = await cluster.run(calls.openSession());
    const propose = (sequence: number): Promise<unknown> => calls.propose('large', { session, sequence });
    const results = await cluster.run(times(20, propose));
    expect(await cluster.run(times(20, propose))).toEqual(results);
    const quiet = { session: departed[0] as number, sequence: 1 };
    expect((await cluster.failure(calls.propose('large', quiet))).code).toBe('session_expired');
    await cluster.run(calls.propose('again', { ...quiet, sequence: 2 }));
  });

  it('a client that acknowledges no answers has to wait, while other clients continue', async () => {
    const { cluster, calls } = await start();
    const session = await cluster.run(calls.openSession());
    const propose = (sequence: number, timeoutMs = 10_000): Promise<{ count: number }> =>
      calls.propose('large', { session, sequence, timeoutMs });
    const all = times(MANY, propose);
    expect((await cluster.failure(propose(MANY + 1, 1_000))).message).toContain('no room for more answers');
    expect(await cluster.run(propose(1, 100))).toMatchObject({ count: 2 });
    await cluster.run(calls.propose('small', { timeoutMs: 100 }));
    expect(new Set((await cluster.run(all)).map(({ count }) => count)).size).toBe(MANY);
  });

  it("a replica's own proposals all run in order, in one session", async () => {
    const { cluster, calls, node } = await start();
    const [begun, { last }] = [cluster.clock.monotonicNow(), node.status()];
    const results = await cluster.run(times(MANY, () => calls.propose('large')));
    expect(results.map(({ count }) => count)).toEqual(results.map((_, at) => at + 2));
    expect(node.status().last - last).toBeLessThan(1.5 * MANY);
    expect(cluster.clock.monotonicNow() - begun).toBeLessThan(1_000);
  });
});

it('at the session limit, a new session is opened only once the oldest session is idle', async () => {
  const { cluster, calls } = await start();
  await cluster.run(times(MAX_SESSIONS - 1, () => calls.openSession()));
  expect((await cluster.failure(calls.openSession({ timeoutMs: 1_000 }))).code).toBe('timeout');
  await cluster.run(calls.openSession());
});
