import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@seaworthy/client';
import { NodeFileSystem } from '@seaworthy/storage-fs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startServer } from './kv-server.ts';

/** A real disk on which each sync appears to take 10 ms more, because the monotonic clock jumps by that much. */
function slowDisk(): NodeFileSystem {
  let addedMs = 0;
  const now = performance.now.bind(performance);
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => now() + addedMs);
  onTestFinished(() => spy.mockRestore());
  const fileSystem = new NodeFileSystem();
  const open = fileSystem.open.bind(fileSystem);
  fileSystem.open = async (...parameters) => {
    const file = await open(...parameters);
    const datasync = file.datasync.bind(file);
    file.datasync = () => datasync().then(() => void (addedMs += 10));
    return file;
  };
  return fileSystem;
}

it('an embedded server on a slow disk answers writes while a test has faked setTimeout', async () => {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-fake-timers-'));
  onTestFinished(() => rm(dataDirectory, { recursive: true }));
  await using server = await startServer({ nodeId: 'n1', dataDirectory, fileSystem: slowDisk() });
  await server.ready();
  const write = async (count: number): Promise<string | undefined> => {
    await using client = await connect({ endpoints: [server.clientUrl] });
    for (let value = 1; value <= count; value++) await client.put(`k${count}`, String(value));
    return (await client.get(`k${count}`))?.text;
  };
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  try {
    expect(await Promise.all([5, 10, 15, 20].map(write))).toEqual(['5', '10', '15', '20']);
  } finally {
    vi.useRealTimers();
  }
});
