import { readdirSync } from 'node:fs';

import { VirtualClock } from '@seaworthy/core/testing';
import { settlePromises } from '@seaworthy/core/internal/testing';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ServerCluster } from '../testing/server-cluster.ts';
import { DiskTrimmer } from './disk-trimmer.ts';

const MIB = 1_048_576;

function setUp() {
  const clock = new VirtualClock();
  const store = { bytesWithOverhead: 0, historyBytes: 0 };
  const trimStorage = vi.fn(() => Promise.resolve(true));
  const node = { trimStorage, read: () => new Promise(() => undefined) };
  const trimmer = new DiskTrimmer(clock, { store }, {}, () => node);
  const hold = async (seconds: number, liveMib: number, historyMib = 0): Promise<void> => {
    Object.assign(store, { bytesWithOverhead: liveMib * MIB, historyBytes: historyMib * MIB });
    trimmer.see({ type: 'progress' });
    for (let left = seconds; left > 0; left--) {
      clock.advance(1_000);
      await settlePromises();
    }
  };
  return { clock, trimmer, trimStorage, hold };
}

it('the disk trimmer trims once, after the deleted keys have left the history', async () => {
  const { hold, trimStorage } = setUp();
  await hold(60, 400);
  await hold(60, 0, 400);
  expect(trimStorage).not.toHaveBeenCalled();
  await hold(60, 0);
  await hold(60, 0);
  expect(trimStorage).toHaveBeenCalledOnce();
});

it.each([
  ['a queue that soon fills again', 9, [400, 0, 400, 0, 400, 0]],
  ['a small queue', 60, [30, 0, 30, 0]],
  ['a store that keeps more than half', 60, [400, 210]],
])('the disk trimmer does not trim in this case: %s', async (_, seconds, sizes) => {
  const { hold, trimStorage } = setUp();
  for (const size of sizes) await hold(seconds, size);
  expect(trimStorage).not.toHaveBeenCalled();
});

it('the disk trimmer retries a failed trim at growing intervals until the node stops', async () => {
  const { hold, trimmer, trimStorage } = setUp();
  trimStorage.mockResolvedValue(false).mockRejectedValueOnce(new Error('no descriptors'));
  await hold(1, 400);
  trimmer.onError = vi.fn();
  await hold(65, 0);
  expect(trimmer.onError).toHaveBeenCalledOnce();
  trimmer.see({ type: 'stopped' });
  await hold(60, 0);
  expect(trimStorage).toHaveBeenCalledTimes(2);
});

it('a defragmentation works without a leader', async () => {
  const { clock, trimmer } = setUp();
  const isDone = trimmer.defragment();
  clock.advance(1_000);
  expect(await isDone).toBe(true);
});

it('a defragmentation waits for the trim of a large store, but answers before etcdctl times out', async () => {
  const { hold, trimmer, trimStorage } = setUp();
  trimStorage.mockReturnValue(new Promise(() => undefined));
  const answered = vi.fn();
  void trimmer.defragment().then(answered);
  await hold(3, 400);
  expect(answered).not.toHaveBeenCalled();
  await hold(1, 400);
  expect(answered).toHaveBeenCalledWith(true);
});

it('a defragmentation leaves one snapshot and one log segment on disk', async () => {
  const cluster = await ServerCluster.create();
  onTestFinished(() => cluster.close());
  const server = await cluster.start('n1', { segmentBytes: 16_384 });
  await server.ready();
  const post = async (path: string, body: object): Promise<void> => {
    const init = { method: 'POST', body: JSON.stringify(body) };
    expect((await fetch(`${server.clientUrl}/v3/${path}`, init)).status).toBe(200);
  };
  for (let count = 0; count < 8; count++) {
    await server.node?.takeSnapshot();
    await post('kv/put', { key: 'AAAA', value: 'A'.repeat(12_000) });
  }
  await post('maintenance/defragment', {});
  const filesIn = (folder: string): string[] => readdirSync(`${cluster.directory}/n1/${folder}`);
  await until('one segment', () => filesIn('wal').filter((name) => /\.wal$|^spare/.test(name)).length === 1);
  expect(filesIn('snapshots')).toHaveLength(1);
});
