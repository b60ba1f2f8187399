import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { nodeId, systemRandom } from '@seaworthy/core';
import { openStorage } from '@seaworthy/storage-fs';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { EXIT } from '../exit-codes.ts';
import { assertHostNotRenamed } from './renamed-host.ts';

let parent: string;

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'seaworthy-renamed-'));
});
afterEach(() => rm(parent, { recursive: true }));

async function store(folder: string, name = folder, clusterId = 'seaworthy'): Promise<void> {
  const directory = join(parent, folder);
  await (await openStorage({ directory, clusterId, nodeId: name, random: systemRandom })).close();
}

function startOn(host: string): Promise<void> {
  return assertHostNotRenamed({
    nodeId: nodeId(host),
    clusterId: 'seaworthy',
    dataDirectory: join(parent, host),
  });
}

it('refuses a new directory beside that of an earlier host name, and names the flag that opens the data', async () => {
  await store('3f2a9c');
  await expect(startOn('9be04d')).rejects.toMatchObject({
    exitCode: EXIT.data,
    message: expect.stringContaining('start with --node-id 3f2a9c.') as string,
  });
  await store('9be04d');
  await expect(startOn('9be04d')).resolves.toBeUndefined();
});

it('ignores the nodes of other clusters, and directories that were moved aside', async () => {
  await store('n1', 'n1', 'local');
  await store('laptop.old', 'laptop');
  await expect(startOn('laptop')).resolves.toBeUndefined();
});
