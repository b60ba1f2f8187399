import type { SnapshotStore } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { position, randomBytes } from '../testing/log-model.test.support.ts';
import { chunksOf, joined, load } from '../testing/opened.test.support.ts';
import { SimulatedFileSystem } from '../testing/simulated-file-system.ts';
import { CHUNK_BYTES } from './snapshot-format.ts';

const META = { ...position(7, 2), id: 'theirs', configuration: configuration([]) };
const OTHER = { ...position(7, 2), id: 'others', configuration: configuration([]) };
const BYTES = Buffer.from(randomBytes(new SeededRandom(1), 3 * CHUNK_BYTES + 100));
const OTHER_BYTES = Buffer.from(randomBytes(new SeededRandom(2), CHUNK_BYTES + 5));

async function* cut(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield await Promise.resolve(bytes);
  throw new Error('the connection broke');
}

/**
 * Begins to receive another snapshot, and abandons it for the snapshot under test. That transfer is interrupted once,
 * and then resumed and completed.
 */
async function receive(store: SnapshotStore): Promise<void> {
  await expectCut(store.receive(OTHER, 0, cut(OTHER_BYTES)));
  await expectCut(store.receive(META, 0, cut(BYTES.subarray(0, 2 * CHUNK_BYTES + 9))));
  await goOn(store);
}

async function expectCut(receiving: Promise<void>): Promise<void> {
  await receiving.catch((error: unknown) => {
    if (!(error instanceof Error) || error.message !== 'the connection broke') throw error;
  });
}

async function goOn(store: SnapshotStore): Promise<void> {
  const there = await store.received(META);
  await store.receive(META, there, chunksOf(BYTES.subarray(there)));
}

async function expectWhole(store: SnapshotStore, bytes = BYTES): Promise<void> {
  expect(await store.latest()).toEqual(META);
  expect((await joined(store.read(META))).equals(bytes)).toBe(true);
}

/** Expects the disk to hold either the whole snapshot, or a prefix from which the transfer can be resumed. */
async function expectSound(fileSystem: SimulatedFileSystem, acknowledged: boolean): Promise<number> {
  const { snapshotStore, close } = await load(fileSystem);
  const latest = await snapshotStore.latest();
  if (acknowledged) expect(latest).toEqual(META);
  const there = await snapshotStore.received(META);
  if (latest === null) await goOn(snapshotStore);
  await expectWhole(snapshotStore);
  await close();
  return latest === null ? there : BYTES.byteLength;
}

describe('an incoming snapshot', () => {
  it('can be resumed after a power failure during any file system call', async () => {
    const found = new Set<number>();
    for (const chance of [0, 0.5, 0.9, 1]) {
      let acknowledged = false;
      for (let call = 1; !acknowledged; call++) {
        const fileSystem = new SimulatedFileSystem();
        const { snapshotStore, close } = await load(fileSystem);
        fileSystem.cutPowerAfter(call);
        acknowledged = await receive(snapshotStore).then(
          () => true,
          () => false,
        );
        await close().catch(() => undefined);
        fileSystem.crash({ random: new SeededRandom(call), chance });
        found.add(await expectSound(fileSystem, acknowledged));
        expect(call).toBeLessThan(200);
      }
      expect(acknowledged).toBe(true);
    }
    // The power failures have hit the transfer at its beginning, in its middle and at its end.
    expect([...found].sort((a, b) => a - b)).toEqual([
      0,
      CHUNK_BYTES,
      2 * CHUNK_BYTES,
      3 * CHUNK_BYTES,
      BYTES.byteLength,
    ]);
  });

  it('can be resumed after the process died during any file system call', async () => {
    let acknowledged = false;
    for (let call = 1; !acknowledged; call++) {
      const fileSystem = new SimulatedFileSystem();
      const first = await load(fileSystem);
      fileSystem.cutPowerAfter(call);
      acknowledged = await receive(first.snapshotStore).then(
        () => true,
        () => false,
      );
      fileSystem.restart();
      const { snapshotStore, close } = await load(fileSystem);
      if ((await snapshotStore.latest()) === null) await goOn(snapshotStore);
      await close();
      fileSystem.crash();
      await expectSound(fileSystem, true);
    }
  });

  it('is durable once it is acknowledged, even if the transfer was retried after a disk error', async () => {
    const undisturbed = new SimulatedFileSystem();
    const { snapshotStore: store } = await load(undisturbed);
    const before = undisturbed.calls;
    await receive(store);
    const calls = undisturbed.calls - before;
    expect(calls).toBeGreaterThan(30);
    let failures = 0;
    for (let skip = 0; skip < calls; skip++) {
      const fileSystem = new SimulatedFileSystem();
      const { snapshotStore, close } = await load(fileSystem);
      fileSystem.fail({ code: 'EIO', skip });
      const failed = await receive(snapshotStore).then(
        () => false,
        () => true,
      );
      // Retry without a restart. The kernel still shows the pages that a failed sync has lost, and considers them
      // clean.
      if (failed) await goOn(snapshotStore);
      await expectWhole(snapshotStore);
      await close();
      fileSystem.crash();
      await expectSound(fileSystem, true);
      failures += failed ? 1 : 0;
    }
    // Not every fault is reported: if the received prefix cannot be read, it is simply received again.
    expect(failures).toBeGreaterThan(calls / 2);
  });

  it('is kept up to the first damaged position if a bit of the received part is flipped', async () => {
    const random = new SeededRandom(3);
    const whole = new SimulatedFileSystem();
    const first = await load(whole);
    await expectCut(first.snapshotStore.receive(META, 0, cut(BYTES.subarray(0, 2 * CHUNK_BYTES))));
    await first.close();
    await whole.syncDirectory('/data/n1');
    const path = '/data/n1/snapshots/receiving.part';
    const { byteLength } = whole.contents(path);
    for (let at = 0; at < byteLength; at += at < 300 ? 1 : 1 + random.below(20_000)) {
      const fileSystem = whole.copy();
      fileSystem.flipBit(path, at, random.below(8));
      const { snapshotStore, close } = await load(fileSystem);
      const there = await snapshotStore.received(META);
      expect(there).toBeLessThanOrEqual(Math.floor(at / CHUNK_BYTES) * CHUNK_BYTES);
      await snapshotStore.receive(META, there, chunksOf(BYTES.subarray(there)));
      await expectWhole(snapshotStore);
      await close();
    }
  });

  it('starts over if the received part cannot be read', async () => {
    const fileSystem = new SimulatedFileSystem();
    const { snapshotStore } = await load(fileSystem);
    const long = Buffer.concat([BYTES, BYTES]);
    await expectCut(snapshotStore.receive(META, 0, cut(long.subarray(0, 5 * CHUNK_BYTES))));
    fileSystem.fail({ operation: 'read', code: 'EIO', path: 'receiving.part' });
    expect(await snapshotStore.received(META)).toBe(0);
    // Two headers and then four chunks are read before the failure.
    fileSystem.fail({ operation: 'read', code: 'EIO', path: 'receiving.part', skip: 3 });
    expect(await snapshotStore.received(META)).toBe(4 * CHUNK_BYTES);
    await snapshotStore.receive(META, 4 * CHUNK_BYTES, chunksOf(long.subarray(4 * CHUNK_BYTES)));
    await expectWhole(snapshotStore, long);
  });

  it('is superseded by a later transfer even if its own source is stuck', async () => {
    const fileSystem = new SimulatedFileSystem();
    const { snapshotStore } = await load(fileSystem);
    let goOnWith: (chunk: Uint8Array) => void = () => undefined;
    async function* stuck(): AsyncGenerator<Uint8Array, void, undefined> {
      yield OTHER_BYTES;
      yield await new Promise<Uint8Array>((resolve) => (goOnWith = resolve));
    }
    const first = snapshotStore.receive(OTHER, 0, stuck());
    const failed = expect(first).rejects.toMatchObject({ code: 'superseded', retryable: false });
    await expectCut(snapshotStore.receive(META, 0, cut(BYTES.subarray(0, 2 * CHUNK_BYTES))));
    goOnWith(OTHER_BYTES);
    await failed;
    expect(await snapshotStore.received(META)).toBe(2 * CHUNK_BYTES);
    expect(await snapshotStore.received(OTHER)).toBe(0);
    await goOn(snapshotStore);
    await expectWhole(snapshotStore);
  });
});
