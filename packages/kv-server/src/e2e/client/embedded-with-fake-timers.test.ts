import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@seaworthy/client';
import { NodeFileSystem } from '@seaworthy/storage-fs/internal';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startServer } from '../../server/kv-server.ts';

/** Makes each sync appear to take 10 ms longer, by letting the monotonic clock jump by that much. */
function slowDownSyncs(): void {
  let addedMs = 0;
  const now = performance.now.bind(performance);
  vi.spyOn(performance, 'now').mockImplementation(() => now() + addedMs);
  const fileSystem = new NodeFileSystem();
  const open = fileSystem.open.bind(fileSystem);
  vi.spyOn(NodeFileSystem.prototype, 'open').mockImplementation(async (...parameters) => {
    const file = await open(...parameters);
    const datasync = file.datasync.bind(file);
    file.datasync = () => datasync().then(() => void (addedMs += 10));
    return file;
  });
  onTestFinished(() => void vi.restoreAllMocks());
}

it('an embedded server on a slow disk answers writes while a test has faked setTimeout', async () => {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-fake-timers-'));
  onTestFinished(() => rm(dataDirectory, { recursive: true }));
  slowDownSyncs();
  await using server = await startServer({ nodeId: 'n1', dataDirectory });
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
