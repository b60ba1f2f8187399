import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Client } from '@seaworthy/client';

import { startArchiver, untilIdentical, withServers } from './servers.ts';
import {
  openSession,
  readChanges,
  readKeys,
  sendFirstWrite,
  type Contents,
  type StoreContents,
} from './store-contents.ts';

const DAY_MS = 86_400_000;
const BACKUP_KEY = 'the key of a test backup';

/** Fills a store of three nodes in `folder`, and writes a plain backup, an encrypted one and an archive of it to `backups`. */
export function recordStore(folder: string, backups: string): Promise<StoreContents> {
  return withServers({ folder }, async (servers) => {
    const anonymous = await servers.connect();
    const access = await enableAccessControl(anonymous);
    await anonymous.close();
    const kv = await servers.connect(access.admin);

    // The first half of the writes ends up in a snapshot. The last writes of the second half exist only in the log.
    const early = await writeHalf(kv, 'early');
    await mkdir(backups);
    const keyFile = join(backups, 'backup.key');
    await writeFile(keyFile, BACKUP_KEY);
    const archiver = await startArchiver(servers, access.admin, [
      join(backups, 'archive'),
      '--key-file',
      keyFile,
    ]);
    const { revision: past } = await kv.put('shop/open', 'yes');
    const id = await openSession(servers, access);
    const session = { id, revision: await sendFirstWrite(servers, access, id) };
    const late = await writeHalf(kv, 'late');
    const { revision: last } = await kv.put(Uint8Array.of(0, 255, 1), Uint8Array.of(0, 0, 255));

    const history = {
      past,
      last,
      keys: await readKeys(kv, past),
      changes: await readChanges(kv, past, last),
    };
    const keys = await readKeys(kv);
    assert.equal(await archiver.stop('SIGTERM'), 0, archiver.output);
    await kv.backup(join(backups, 'plain.backup'));
    await kv.backup(join(backups, 'encrypted.backup'), { key: BACKUP_KEY });
    await kv.close();
    await untilIdentical(servers);
    // Kill one node and shut down the other two, so that the archive has data directories of both kinds.
    await Promise.all(servers.processes.map((server, at) => server.stop(at === 0 ? 'SIGKILL' : 'SIGTERM')));
    return { clusterId: 'seaworthy', keys, leases: { ...early, ...late }, access, history, session };
  });
}

async function enableAccessControl({ access }: Client): Promise<NonNullable<Contents['access']>> {
  const admin = { user: 'admin', password: 'released-admin' };
  await access.setUser(admin.user, { password: admin.password, roles: ['root'] });
  await access.setRole('shop', [{ prefix: 'shop/', access: 'readwrite' }]);
  await access.setUser('shop', { roles: ['shop'] });
  const { token } = await access.createToken('shop', { ttlMs: DAY_MS });
  await access.enable();
  return { admin, token };
}

/** Writes about 250 entries of various kinds, and returns the leases that it created. */
async function writeHalf(kv: Client, half: string): Promise<Contents['leases']> {
  for (let count = 0; count < 250; count++) await kv.put(`config/${count % 100}`, `${half} ${count}`);
  await kv.put(`${half}/empty`, '');
  await kv.put(`${half}/large`, half.repeat(10_000));
  await kv.put(`${half}/über/ключ/鍵`, 'käse');
  await kv.append('log', half);
  await kv.increment('counter');
  await kv.delete('config/99');
  const { results } = await kv.transaction({ then: [{ grant: DAY_MS }] });
  const [granted] = results;
  assert.ok(granted !== undefined && 'lease' in granted);
  const { lease } = granted;
  await kv.put(`workers/${half}`, half, { lease });
  return { [`workers/${half}`]: lease };
}
