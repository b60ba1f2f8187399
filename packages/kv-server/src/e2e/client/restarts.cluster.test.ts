import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createClient, type Client } from '@seaworthy/client';
import { afterAll, beforeAll, expect, it } from 'vitest';

import {
  cluster,
  findLeader,
  ProcessCluster,
  startAll,
  untilVoters,
  type Machine,
} from '../../testing/process-cluster.ts';

const VALUE = 'the value to damage';

let processCluster: ProcessCluster;
let nodes: readonly [Machine, Machine, Machine];
let flags: string[];
let client: Client;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
  nodes = await processCluster.machines('n1', 'n2', 'n3');
  flags = [...cluster(...nodes), '--max-log-memory-bytes', '1048576'];
  client = createClient({ endpoints: nodes.map(({ clients }) => clients), timeoutMs: 60_000 });
});
afterAll(async () => {
  await client.close();
  await processCluster.close();
});

it('a cluster that is restored with a --cluster list starts with the members in that list', async () => {
  const [first] = nodes;
  const backup = join(processCluster.directory, 'backup');
  await first.start().ready();
  await using old = createClient({ endpoints: first.clients, timeoutMs: 60_000 });
  await old.put('greeting', 'hello');
  await old.put('session', '1', { ttlMs: 3_600_000 });
  const lock = await old.lock('job', { ttlMs: 3_600_000 });
  const { held } = lock;
  await old.backup(backup);
  await lock.release();
  await first.stop();
  await first.empty();

  const restore = ['restore', backup, '--data-dir', first.directory, ...cluster(...nodes)];
  await expect(first.run(...restore, '--node-id', 'n4')).rejects.toThrow(/with 64.*n4 among the ids/);
  expect(await first.run(...restore, '--node-id', 'n1')).toContain('n2, n3 with empty ones');
  await startAll(nodes, ...flags);
  await untilVoters(first, 'n1', 'n2', 'n3');
  expect((await client.get('greeting'))?.text).toBe('hello');

  // Restored leases keep their keys, but have no holder.
  expect((await client.holderOf('job'))?.key).toBe(lock.key);
  expect((await client.transaction({ if: [held] })).succeeded).toBe(false);
  const lease = await client.transaction(async (tx) => {
    const item = await tx.get('session');
    tx.put('session', '2', { lease: item?.lease });
    return item?.lease;
  });
  expect(await client.getMany(['session'])).toMatchObject([{ text: '2', lease }]);
  await expect(client.put('other', '', { lease })).rejects.toMatchObject({ code: 'lease_not_found' });
});

it('a running node that reads damaged data exits with 75, and repairs the data at its next start', async () => {
  const [n1, n2, n3] = nodes;
  await n3.stop();
  await client.put('damaged', VALUE);
  // These writes push the entry out of the part of the log that is kept in memory.
  for (let count = 0; count < 8; count++) await client.put('filler', 'x'.repeat(300_000));
  const { leader } = await findLeader(n1, n2);
  const other = leader === n1 ? n2 : n1;
  // The leader is then the only node that can send the entry, whatever elections follow.
  await other.stop();
  const segment = join(leader.directory, 'wal', '0000000000000001.wal');
  const file = await open(segment, 'r+');
  await file.write('X', (await readFile(segment)).indexOf(VALUE));
  await file.close();
  n3.start(...flags);
  expect(await leader.program.exited()).toBe(75);

  other.start(...flags);
  await leader.start(...flags).ready();
  expect(leader.log).toContain('log_damaged');
  expect((await client.get('damaged'))?.text).toBe(VALUE);
});
