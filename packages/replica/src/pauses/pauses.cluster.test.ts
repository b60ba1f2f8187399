import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { RaftNode } from '@seaworthy/core';
import { freePort } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ListMachine } from '../replica/list-machine.test.support.ts';
import type { LocalReplica } from '../replica/local-replica.ts';
import { startReplica } from '../replica/start-replica.ts';

it('a member asks its peer to tolerate a pause before it calls snapshot()', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-pauses-'));
  const cluster = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
  const start = async (id: string): Promise<LocalReplica<ListMachine>> => {
    const options = { id, cluster, dataDirectory: join(directory, id), compareEveryMs: 0 };
    return (await startReplica({ ...options, stateMachine: new ListMachine() })) as LocalReplica<ListMachine>;
  };
  const [a, b] = await Promise.all([start('a'), start('b')]);
  onTestFinished(async () => {
    await Promise.all([a.stop(), b.stop()]);
    await rm(directory, { recursive: true });
  });
  for (const replica of [a, b]) await replica.propose(1, { timeoutMs: 60_000 });
  const excuse = vi.spyOn(b.node as RaftNode<unknown>, 'excuse');
  const snapshot = vi.spyOn(a.stateMachine, 'snapshot');
  await a.takeSnapshot();
  expect(excuse).toHaveBeenCalledWith(a.node?.id, 5_000);
  expect(excuse).toHaveBeenCalledBefore(snapshot);
});
