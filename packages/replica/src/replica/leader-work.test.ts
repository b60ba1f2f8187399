import { describe, expect, it } from 'vitest';

import { TestCluster, type Journal, type TestMember } from '../proposals/cluster.test.support.ts';
import { LeaderWork } from './leader-work.ts';
import type { Leadership } from './types.ts';

interface Start extends Leadership<Journal> {
  readonly member: TestMember;
  readonly items: unknown[];
}

function workOn({ clock }: TestCluster, { calls, node }: TestMember): LeaderWork<Journal> {
  const work = new LeaderWork(calls, clock);
  work.attach(node);
  return work;
}

/** Records each start of the work on any member, together with the state at that time. */
function watch(cluster: TestCluster): Start[] {
  const starts: Start[] = [];
  for (const member of cluster.members)
    void workOn(cluster, member).add((leadership) =>
      starts.push({ ...leadership, member, items: [...member.machine.user.items] }),
    );
  return starts;
}

async function startNumber(cluster: TestCluster, starts: Start[], count: number): Promise<Start> {
  await cluster.clock.advanceUntil(() => starts.length >= count, 60_000, 20);
  expect(starts).toHaveLength(count);
  return starts[count - 1] as Start;
}

describe('the work of a leader', () => {
  it('starts once in each term, after the replay of the log', async () => {
    const cluster = await TestCluster.start();
    const before = await startNumber(cluster, watch(cluster), 1);
    await cluster.run(Promise.all([before.propose('a'), before.propose('b')]));
    for (const at of [0, 1, 2]) await cluster.restart(at);
    expect(before.signal.aborted).toBe(true);
    const starts = watch(cluster);
    const { items, term, member, signal } = await startNumber(cluster, starts, 1);
    await cluster.wait(3_000);
    expect([items, starts.length, signal.aborted]).toEqual([['a', 'b'], 1, false]);
    expect(member.node.status()).toMatchObject({ role: 'leader', term });
  });

  it('does not have its command retried through the next leader', async () => {
    const cluster = await TestCluster.start();
    const starts = watch(cluster);
    const first = await startNumber(cluster, starts, 1);
    await cluster.run(first.propose('a'));
    cluster.hub.cut.add(first.member.id);
    expect(await cluster.failure(first.propose('late'))).toMatchObject({
      code: 'outcome_unknown',
      retry: undefined,
    });
    const second = await startNumber(cluster, starts, 2);
    await cluster.run(second.propose('b'));
    cluster.hub.cut.clear();
    await cluster.run(first.member.calls.propose('c'));
    expect(await cluster.failure(first.propose('later'))).toMatchObject({ code: 'aborted' });
    expect(await cluster.items()).toEqual(['a', 'b', 'c']);
  });

  it('does not have its command forwarded to the next leader if leadership changes before the node accepts the command', async () => {
    const cluster = await TestCluster.start();
    const first = await startNumber(cluster, watch(cluster), 1);
    await cluster.run(first.propose('a'));
    const { node } = first.member;
    const propose = node.propose.bind(node) as (...all: unknown[]) => void;
    const held: unknown[][] = [];
    Object.assign(node, { propose: (...all: unknown[]) => held.push(all) });
    const late = first.propose('late').catch(() => undefined);
    await cluster.wait(1);
    await cluster.run(node.transferLeadership());
    await cluster.byRole();
    Object.assign(node, { propose });
    expect(held).toHaveLength(1);
    for (const all of held) propose(...all);
    await cluster.run(Promise.all([late, first.member.calls.propose('b')]));
    expect(await cluster.items()).toEqual(['a', 'b']);
  });

  it('makes whileLeader reject if it fails, unless its signal had already fired', async () => {
    const cluster = await TestCluster.start({ size: 1 });
    const work = workOn(cluster, cluster.at(0));
    const signals: AbortSignal[] = [];
    const lasting = work.add(({ signal }) => {
      signals.push(signal);
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('ended'))));
    });
    const failing = work.add(({ signal, propose }) => {
      signals.push(signal);
      return propose('a', { timeoutMs: 1 } as never);
    });
    expect((await cluster.failure(failing)).message).toContain('has no option "timeoutMs"');
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, true]);
    work.close();
    await expect(lasting).resolves.toBeUndefined();
    await expect(work.add(null as never)).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});
