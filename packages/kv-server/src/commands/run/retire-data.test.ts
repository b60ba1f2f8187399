import { mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { openStorage } from '@seaworthy/storage-fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { finishRetirement, retireData } from './retire-data.ts';

let directory: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-retire-'));
});
afterEach(() => rm(directory, { recursive: true }));

/** Opens a data directory, replaces its note with `next`, and returns the previous note. */
async function swapNote(path: string, next: string): Promise<string | null> {
  const options = { clusterId: 'c', nodeId: 'kv-3', segmentBytes: 4096, sync: 'none' } as const;
  const storage = await openStorage({ ...options, directory: path });
  const note = await storage.note.read();
  await storage.note.write(Buffer.from(next));
  await storage.close();
  return note === null ? null : Buffer.from(note).toString();
}

describe('the files of a retired data directory', () => {
  it('form a complete data directory inside the original directory', async () => {
    await swapNote(directory, 'old');
    const folder = await retireData(directory, { reason: 'removed', identity: 'a', member: 'kv-3' });
    expect(await swapNote(directory, 'new')).toBeNull();
    expect(await swapNote(folder, '')).toBe('old');
  });

  it('are deleted only when the node is later removed from the same cluster again', async () => {
    const steps = [
      ['removed', 'a', 'm1'],
      ['recovered', 'a', 'm2'],
      ['removed', 'b', 'm3'],
      ['removed', 'b', 'm4'],
    ] as const;
    for (const [reason, identity, member] of steps) await retireData(directory, { reason, identity, member });
    const retired = (await readdir(directory)).filter((name) => name.startsWith('retired-'));
    expect(retired.sort()).toEqual(['retired-a-m1', 'retired-a-m2', 'retired-b-m4']);
  });

  it('make the storage refuse the directory while they are only partly moved', async () => {
    await swapNote(directory, 'old');
    await mkdir(join(directory, 'retired-a-kv-3.partial'));
    await rename(join(directory, 'wal'), join(directory, 'retired-a-kv-3.partial', 'wal'));
    await expect(swapNote(directory, '')).rejects.toMatchObject({ code: 'corrupt_log' });
    await finishRetirement(directory);
    expect(await swapNote(join(directory, 'retired-a-kv-3'), '')).toBe('old');
  });
});
