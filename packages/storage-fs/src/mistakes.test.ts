import { Readable } from 'node:stream';

import { logIndex, nodeId, term } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { expect, it } from 'vitest';

import { openStorage } from './storage.ts';
import { SimulatedFileSystem } from './testing/index.ts';

const INVALID = { code: 'invalid_argument' };

it('the storage refuses a string where it expects bytes or a boolean, and does not store the string', async () => {
  const fileSystem = new SimulatedFileSystem();
  const options = { directory: '/data', clusterId: 'test', nodeId: 'a', segmentBytes: 4_096, fileSystem };
  await expect(openStorage(undefined as never)).rejects.toMatchObject(INVALID);
  await expect(openStorage({ ...options, repair: 'false' as never })).rejects.toMatchObject(INVALID);
  const storage = await openStorage(options);
  const position = { index: logIndex(1), term: term(1) };
  const meta = { ...position, id: 'one', configuration: configuration([nodeId('a')]) };
  await expect(storage.snapshotStore.write(meta, Readable.from(['text']))).rejects.toMatchObject(INVALID);
  expect(await storage.snapshotStore.latest()).toBeNull();
  await expect(storage.note.write('text' as never)).rejects.toMatchObject(INVALID);
  await storage.logStore.load();
  const entries = [{ ...position, kind: 'command', data: 'text' as never } as const];
  const hardState = { term: term(1), votedFor: null };
  await expect(storage.logStore.append({ hardState, entries })).rejects.toMatchObject(INVALID);
  await storage.close();
});
