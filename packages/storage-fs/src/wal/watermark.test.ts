import { term } from '@seaworthy/core';
import { expect, it } from 'vitest';

import type { FileSystem } from '../file-system/file-system.ts';
import { WatermarkFile } from './watermark.ts';

it('the watermark closes its file only after a background write has finished', async () => {
  const done: string[] = [];
  const file = {
    write: () => new Promise((resolve) => setImmediate(resolve)).then(() => done.push('write')),
    close: () => Promise.resolve(done.push('close')),
  };
  const fileSystem = { open: () => Promise.resolve(file) } as unknown as FileSystem;
  const watermark = await WatermarkFile.open(fileSystem, '/wal', { clusterId: 'harbour', nodeId: 'n1' }, 1);
  void watermark.note({ sequence: 1, durable: 64, hardState: { term: term(1), votedFor: null } });
  await watermark.close();
  expect(done).toEqual(['write', 'close']);
});

it('the watermark writes the newest pending position as soon as the current write has finished', async () => {
  const written: (readonly [at: number, durable: number])[] = [];
  const file = {
    write: ([slot]: readonly Buffer[], at: number) =>
      Promise.resolve(written.push([at, slot!.readUInt32LE(32)])),
  };
  const fileSystem = { open: () => Promise.resolve(file) } as unknown as FileSystem;
  const watermark = await WatermarkFile.open(fileSystem, '/wal', { clusterId: 'harbour', nodeId: 'n1' }, 1);
  const hardState = { term: term(1), votedFor: null };
  await Promise.all([64, 128, 192].map((durable) => watermark.note({ sequence: 1, durable, hardState })));
  expect(written).toEqual([
    [0, 64],
    [4096, 192],
  ]);
});
