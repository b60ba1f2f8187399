import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Client } from '@seaworthy/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { unpack } from './data/archive.ts';
import { analyze, readCounts, type RunCounts } from './data/chaos-run.ts';
import { DEADLINE, withReplicas, type ReplicaContents } from './data/replicas.ts';
import { restore, untilIdentical, withServers, type Servers } from './data/servers.ts';
import {
  readChanges,
  readKeys,
  sendFirstWrite,
  type Contents,
  type StoreContents,
} from './data/store-contents.ts';
import { fileOf, releasesWith } from './releases.ts';

let scratch: string;

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'seaworthy-released-'));
});
afterAll(() => rm(scratch, { recursive: true, force: true }));

const newFolder = (): Promise<string> => mkdtemp(join(scratch, 'data-'));

it.each(releasesWith('store.json.br'))('the store of %s opens with all of its contents', async (release) => {
  const folder = await newFolder();
  const expected = await unpack<StoreContents>(fileOf(release, 'store.json.br'), folder);
  const { clusterId, firstPeerPort, access, history, session } = expected;
  await withServers({ folder, clusterId, firstPeerPort }, async (servers) => {
    const kv = await servers.connect(access?.admin);
    if (history !== undefined) {
      expect(await readKeys(kv, history.past)).toEqual(history.keys);
      expect(await readChanges(kv, history.past, history.last)).toEqual(history.changes);
    }
    // A repeated write gets its original answer, and the check of the keys below shows that it was not applied again.
    if (session !== undefined)
      expect(await sendFirstWrite(servers, access, session.id)).toBe(session.revision);
    await expectContents(servers, kv, expected);
    await untilIdentical(servers);
  });
});

describe.each(releasesWith('backups.json.br'))('the backups of %s', (release) => {
  it.each(['plain', 'encrypted'])('restore all of their contents: %s', async (kind) => {
    const folder = await newFolder();
    const expected = await unpack<Contents>(fileOf(release, 'backups.json.br'), folder);
    const flags = kind === 'plain' ? [] : ['--key-file', join(folder, 'backup.key')];
    // Releases after 0.6.0 have an encrypted archive too.
    const archives = kind === 'encrypted' && existsSync(join(folder, 'archive')) ? ['archive'] : [];
    for (const [at, source] of [`${kind}.backup`, ...archives].entries()) {
      await restore(join(folder, source), folder, `restored${at}`, flags);
      await withServers({ folder, members: [`restored${at}`] }, async (servers) => {
        await expectContents(servers, await servers.connect(expected.access?.admin), expected);
      });
    }
  });
});

it.each(releasesWith('replica.json.br'))(
  'the replicas of %s keep their state and session',
  async (release) => {
    const folder = await newFolder();
    const { lines, session } = await unpack<ReplicaContents>(fileOf(release, 'replica.json.br'), folder);
    await withReplicas(folder, async (first, all) => {
      const repeated = { session, sequence: lines.length, ...DEADLINE };
      expect(await first.propose(lines.at(-1), repeated)).toBe(lines.length);
      await first.propose('new', DEADLINE);
      for (const replica of all)
        expect(await replica.read((state) => state.lines, DEADLINE)).toEqual([...lines, 'new']);
    });
  },
);

it.concurrent.each(releasesWith('run.json.br'))(
  'the chaos run of %s keeps its verdict and counts',
  async (release) => {
    const folder = await newFolder();
    const expected = await unpack<RunCounts>(fileOf(release, 'run.json.br'), folder);
    const readResults = (): Promise<string> => readFile(join(folder, 'results.json'), 'utf8');
    const stored = await readResults();
    await analyze(folder);
    // The results include the duration of the check, so identical results would mean that the check did not run again.
    expect(await readResults()).not.toBe(stored);
    expect(await readCounts(folder)).toEqual(expected);
  },
);

async function expectContents(
  servers: Servers,
  kv: Client,
  { keys, leases, access }: Contents,
): Promise<void> {
  expect(await readKeys(kv)).toEqual(keys);
  if (access !== undefined) {
    const shop = await servers.connect({ token: access.token });
    expect((await shop.get('shop/open'))?.text).toBe('yes');
    await expect(shop.put('config/1', 'refused')).rejects.toMatchObject({ code: 'permission_denied' });
  }
  for (const [key, lease] of Object.entries(leases)) {
    await kv.transaction({ then: [{ revoke: lease }] });
    expect(await kv.get(key), `${key} ends with its lease`).toBeNull();
  }
  const { revision } = await kv.put('new', 'value');
  expect(revision).toBeGreaterThan(Math.max(...keys.map(([, , , modRevision]) => modRevision)));
}
