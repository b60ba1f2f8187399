import { nodeId, systemClock, type Entry } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { openStorage } from '../storage.ts';
import { SimulatedFileSystem } from '../testing/simulated-file-system.ts';
import { SegmentScan } from './scan.ts';
import { decodeSegmentHeader, HEADER_BYTES, sealOf } from './segment-header.ts';
import { readSegment } from './segment-reader.ts';

it('the scan of a segment ignores the records that a later segment has superseded', async () => {
  const fileSystem = new SimulatedFileSystem();
  fileSystem.put('/.root', new Uint8Array(0));
  const id = nodeId('n1');
  const storage = await openStorage({
    directory: '/data',
    clusterId: 'c',
    nodeId: id,
    fileSystem,
    clock: systemClock,
    random: new SeededRandom(1),
    segmentBytes: 65_536,
  });
  await storage.logStore.load();
  for (const index of [1, 2, 3])
    await storage.logStore.append({
      hardState: null,
      entries: [{ index, term: 1, kind: 'command', data: Uint8Array.of(index) } as unknown as Entry],
    });
  await storage.close();
  const path = fileSystem.files().find((name) => name.endsWith('.wal')) ?? '';
  const header = decodeSegmentHeader(Buffer.from(fileSystem.contents(path).subarray(0, HEADER_BYTES)), path);
  await readSegment(fileSystem, path, async (reader) => {
    const starts: number[] = [];
    const scan = (until: number): SegmentScan =>
      new SegmentScan(reader, sealOf(header), { chain: header.chain, until });
    await scan(Infinity).run((_record, at) => starts.push(at));
    expect(starts.length).toBeGreaterThan(2);
    for (const [count, until] of starts.entries()) {
      const seen: number[] = [];
      const { end } = await scan(until).run((_record, at) => seen.push(at));
      expect([end, seen]).toEqual([until, starts.slice(0, count)]);
    }
  });
});
