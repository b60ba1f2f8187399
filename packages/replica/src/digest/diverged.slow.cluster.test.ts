import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePort, until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { startReplica } from '../replica/start-replica.ts';
import type { Replica, ReplicaEvent } from '../replica/types.ts';

/** A counter without a `digest()` method. With a factor other than 1, it counts incorrectly. */
class Counter {
  count = 0;
  readonly #factor: number;

  constructor(factor: number) {
    this.#factor = factor;
  }

  apply(amount: number): number {
    return (this.count += amount * this.#factor);
  }

  snapshot(): number {
    return this.count;
  }

  restore(count: number): void {
    this.count = count;
  }
}

it('with the default options, three replicas identify the one whose result differs', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-diverged-'));
  const replicas = new Map<string, Replica<Counter>>();
  onTestFinished(async () => {
    await Promise.all([...replicas.values()].map((replica) => replica.stop()));
    await rm(directory, { recursive: true });
  });
  const cluster: Record<string, string> = {};
  for (const id of 'abc') cluster[id] = `127.0.0.1:${await freePort()}`;
  const events: (ReplicaEvent & { readonly on: string })[] = [];
  const start = async (id: string, factor: number): Promise<void> => {
    const onEvent = (event: ReplicaEvent): void => void events.push({ ...event, on: id });
    const dataDirectory = join(directory, id);
    replicas.set(
      id,
      await startReplica({ id, cluster, dataDirectory, stateMachine: new Counter(factor), onEvent }),
    );
  };
  const whoHeard = (type: string): Set<string> =>
    new Set(events.filter((event) => event.type === type).map(({ on }) => on));
  await Promise.all([start('a', 1), start('b', 1), start('c', 2)]);

  await replicas.get('a')?.propose(4, { timeoutMs: 60_000 });
  await until('the event on all replicas', () => whoHeard('diverged').size === 3);
  for (const event of events) if (event.type === 'diverged') expect(event.members).toContain('c');

  await replicas.get('c')?.stop();
  await rm(join(directory, 'c'), { recursive: true });
  await start('c', 1);
  await until('agreement', () => whoHeard('converged').has('a') && whoHeard('converged').has('b'));
  expect(await replicas.get('c')?.read(({ count }) => count, { timeoutMs: 60_000 })).toBe(4);
});

/**
 * A list of jobs whose `owner` starts as `undefined`. A snapshot drops that key, so a member that restored the jobs
 * ends up with their keys in a different order.
 */
class Jobs {
  jobs: { owner?: string | undefined; id: number }[] = [];

  apply(command: { add: number } | { take: number }): unknown {
    if ('take' in command) return Object.assign(this.jobs[command.take] ?? {}, { owner: 'me' });
    for (let id = 0; id < command.add; id++) this.jobs.push({ owner: undefined, id });
    return null;
  }

  snapshot(): Jobs['jobs'] {
    return this.jobs;
  }

  restore(jobs: Jobs['jobs']): void {
    this.jobs = jobs;
  }
}

it('replicas find the diverged member even if the state is large and keeps changing', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-diverged-'));
  const replicas = new Map<string, Replica<Jobs>>();
  onTestFinished(async () => {
    await Promise.all([...replicas.values()].map((replica) => replica.stop()));
    await rm(directory, { recursive: true });
  });
  const cluster: Record<string, string> = {};
  for (const id of 'abc') cluster[id] = `127.0.0.1:${await freePort()}`;
  const alarms: Extract<ReplicaEvent, { type: 'diverged' }>[] = [];
  const onEvent = (event: ReplicaEvent): void => void (event.type === 'diverged' && alarms.push(event));
  const start = async (id: string): Promise<Replica<Jobs>> => {
    const options = { id, cluster, dataDirectory: join(directory, id), compareEveryMs: 50, onEvent };
    const replica = await startReplica({ ...options, stateMachine: new Jobs() });
    replicas.set(id, replica);
    return replica;
  };
  const [a, , first] = await Promise.all([start('a'), start('b'), start('c')]);
  await first.propose({ add: 10_000 }, { timeoutMs: 60_000 });
  await first.takeSnapshot();
  await first.stop();
  const c = await start('c');

  let take = 0;
  const comparedAt = (): number => Number(/^\w+_compared_index (\d+)$/m.exec(c.metrics())?.[1] ?? 0);
  const takeSome = (): Promise<unknown> =>
    Promise.all(Array.from({ length: 20 }, () => a.propose({ take: take++ % 9_000 }, { timeoutMs: 60_000 })));
  await takeSome();
  const taken = a.status()?.applied ?? 0;
  await until('a comparison', async () => (await takeSome(), comparedAt() > taken));
  expect(alarms).toEqual([]);

  Object.assign(c.stateMachine.jobs[9_999] ?? {}, { id: -1 });
  await until('the alarm', async () => (await takeSome(), alarms.length > 0));
  // A busy member may skip a checkpoint. If the other two members disagree, neither has a majority, so the alarm names
  // both of them until the next checkpoint.
  for (const { members, digests } of alarms) {
    const compared = Object.keys(digests).sort();
    expect(compared).toContain('c');
    expect(members).toEqual(compared.length === 3 ? ['c'] : compared);
  }
  await until(
    'one member to be outvoted',
    async () => (await takeSome(), /_diverged_members 1$/m.test(a.metrics())),
  );
});
