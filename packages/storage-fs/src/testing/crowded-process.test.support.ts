import { openSync } from 'node:fs';

import { configuration } from '@seaworthy/core/internal';

import { openStorage } from '../storage.ts';
import { entry, position, write } from './log-model.test.support.ts';
import { chunksOf } from './opened.test.support.ts';

/*
 * A process in which a background loop keeps taking every free file descriptor. `node crowded-process <directory>`
 * opens the storage, stores data that need new files, and reports its success.
 */

function takeAll(): void {
  try {
    for (;;) openSync('/dev/null', 'r');
  } catch {
    setImmediate(takeAll).unref();
  }
}

const [, , directory = ''] = process.argv;
const warnings: string[] = [];
const storage = await openStorage({
  directory,
  clusterId: 'harbour',
  nodeId: 'n1',
  segmentBytes: 64 * 1024,
  onWarning: ({ code }) => warnings.push(code),
});
await storage.logStore.load();
takeAll();
for (let index = 1; index <= 100; index++)
  await storage.logStore.append(write(entry(index, 1, new Uint8Array(5000))));
const meta = { ...position(50, 1), id: 's', configuration: configuration([]) };
await storage.snapshotStore.write(meta, chunksOf(new Uint8Array(100_000)));
await storage.note.write(Buffer.from('note'));
const read = await storage.logStore.read(entry(1, 1).index, entry(50, 1).index, 1_000_000);
await storage.close();
process.stdout.write(JSON.stringify({ read: read?.length, warnings }));
