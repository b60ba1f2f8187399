import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePort } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { startReplica } from './start-replica.ts';
import type { ReplicaOptions } from './types.ts';

const counter = () => ({
  count: 0,
  apply(amount: number): number {
    return (this.count += amount);
  },
  snapshot(): number {
    return this.count;
  },
  restore(count: number): void {
    this.count = count;
  },
});

/** Returns the function that starts a member of a new cluster. */
async function clusterOf(...ids: readonly string[]) {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-embedding-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const cluster: Record<string, string> = {};
  for (const id of ids) cluster[id] = `127.0.0.1:${await freePort()}`;
  return (id: string, more: Partial<ReplicaOptions<ReturnType<typeof counter>>> = {}) =>
    startReplica({
      id,
      cluster,
      dataDirectory: join(directory, id),
      stateMachine: counter,
      onEvent: () => undefined,
      ...more,
    });
}

it('a replica runs queries and leader work in the async contexts of their callers', async () => {
  await using replica = await (await clusterOf('a'))('a');
  const user = new AsyncLocalStorage<string>();
  onTestFinished(() => user.disable());
  const seen = await Promise.all([
    ...['ann', 'bob'].map((name) =>
      user.run(name, () => replica.read(() => user.getStore(), { timeoutMs: 60_000 })),
    ),
    new Promise((resolve) => void user.run('job', () => replica.whileLeader(() => resolve(user.getStore())))),
  ]);
  expect(seen).toEqual(['ann', 'bob', 'job']);
});

it("with replay: 'before', a restarted replica has its previous state immediately, even without a majority", async () => {
  const start = await clusterOf('a', 'b');
  const [a, b] = await Promise.all([start('a'), start('b')]);
  await Promise.all([1, 2, 3].map((command) => a.propose(command, { timeoutMs: 60_000 })));
  await a.stop();
  await b.stop();
  await using again = await start('a', { replay: 'before' });
  expect(again.stateMachine.count).toBe(6);
});

it('a program that changes a status or an event does not change the members', async () => {
  const start = await clusterOf('a', 'b');
  const empty = (list: readonly unknown[]): void => void (list as unknown[]).splice(0);
  const onEvent: ReplicaOptions<never>['onEvent'] = (event) => {
    if (event.type === 'configuration') empty(event.configuration.voters);
    if (event.type === 'progress') empty(event.peers);
  };
  await using a = await start('a', { onEvent });
  await using b = await start('b', { onEvent });
  await Promise.all([a, b].map((replica) => replica.propose(1, { timeoutMs: 60_000 })));
  empty(a.status()?.voters ?? []);
  expect([a, b].map((replica) => replica.status()?.voters)).toEqual([
    ['a', 'b'],
    ['a', 'b'],
  ]);
});
