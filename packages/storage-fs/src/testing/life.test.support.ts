import { logIndex, type Entry, type SnapshotMeta, type StoredLog } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { SeededRandom } from '@seaworthy/core/testing';
import { expect } from 'vitest';

import type { Storage } from '../storage.ts';
import {
  describeLog,
  EMPTY,
  lastOf,
  position,
  randomBytes,
  randomOperation,
} from './log-model.test.support.ts';
import { chunksOf, joined, type Opened } from './opened.test.support.ts';
import { SimulatedFileSystem, type SimulatedFileSystemOptions } from './simulated-file-system.ts';

/** A snapshot's data are derived from its index, so that any snapshot can be checked. */
function snapshotBytes(index: number): Uint8Array {
  const random = new SeededRandom(index);
  return randomBytes(random, random.below(1500));
}

function snapshotMeta(index: number): SnapshotMeta {
  return { ...position(index, 1), id: `s${index}`, configuration: configuration([]) };
}

/** What a disk may hold at one moment. */
export interface Expectations {
  /** Every version of the log that the disk may hold. */
  readonly possible: readonly StoredLog[];
  /** The newest snapshot that was acknowledged, and the newest that was begun. */
  readonly snapshot: { readonly acknowledged: number; readonly begun: number };
  /**
   * The newest note that was acknowledged, and the newest that was begun. Each note holds its own number, and 0 means
   * no note.
   */
  readonly note: { readonly acknowledged: number; readonly begun: number };
}

/** Fails unless the loaded log is one of the possible versions. */
export function expectLog({ possible }: Expectations, log: StoredLog): void {
  expect(possible.map(describeLog)).toContain(describeLog(log));
}

export async function expectSnapshots({ snapshot }: Expectations, storage: Storage): Promise<void> {
  const { acknowledged, begun } = snapshot;
  const latest = await storage.snapshotStore.latest();
  expect(latest?.index ?? 0).toBeGreaterThanOrEqual(acknowledged);
  expect(latest?.index ?? 0).toBeLessThanOrEqual(begun);
  if (latest === null) return;
  const stored = await joined(storage.snapshotStore.read(latest));
  expect(stored.equals(snapshotBytes(latest.index))).toBe(true);
}

export async function expectNote({ note }: Expectations, storage: Storage): Promise<void> {
  const found = Number(Buffer.from((await storage.note.read()) ?? []).toString());
  expect(found).toBeGreaterThanOrEqual(note.acknowledged);
  expect(found).toBeLessThanOrEqual(note.begun);
}

/** Fails unless reading from the disk returns the same entries as loading the log did. */
export async function expectReads({ log, logStore }: Opened): Promise<void> {
  const entries: Entry[] = [];
  while (entries.length < log.entries.length) {
    const next = logIndex(log.base.index + 1 + entries.length);
    const found = await logStore.read(next, lastOf(log).index, 2000);
    expect(found?.length).toBeGreaterThan(0);
    entries.push(...(found ?? []));
  }
  expect(describeLog({ ...log, entries })).toBe(describeLog(log));
}

/** Runs a random workload on a node's storage, and tracks what the disk may hold at each moment. */
export class Life implements Expectations {
  readonly fileSystem: SimulatedFileSystem;
  readonly random: SeededRandom;
  /** The last element is the log as the running process sees it. */
  possible: readonly StoredLog[] = [EMPTY];
  snapshot = { acknowledged: 0, begun: 0 };
  note = { acknowledged: 0, begun: 0 };

  constructor(seed: number, options: SimulatedFileSystemOptions = {}) {
    this.random = new SeededRandom(seed);
    this.fileSystem = new SimulatedFileSystem(options);
  }

  found(log: StoredLog): void {
    expectLog(this, log);
    this.possible = [log];
  }

  /** Makes calls in bursts without waiting for each; resolves or rejects when all of them have settled. */
  async work(storage: Storage): Promise<void> {
    for (let burst = 0; burst < 6; burst++) {
      const calls = Array.from({ length: 1 + this.random.below(8) }, () => this.call(storage));
      if (this.random.chance(0.3)) calls.push(this.takeSnapshot(storage));
      if (this.random.chance(0.1)) calls.push(storage.snapshotStore.prune(1));
      if (this.random.chance(0.2)) calls.push(this.takeNote(storage), this.takeNote(storage));
      const failed = (await Promise.allSettled(calls)).find((result) => result.status === 'rejected');
      if (failed !== undefined) throw failed.reason;
    }
    if (this.random.chance(0.3)) await storage.close();
  }

  private async call(storage: Storage): Promise<void> {
    const current = this.possible.at(-1) ?? EMPTY;
    const operation = randomOperation(this.random, current);
    const outcomes = operation.outcomes(current);
    this.possible = [...this.possible, ...outcomes];
    const complete = outcomes.at(-1) ?? current;
    await operation.run(storage.logStore);
    // Now that this call is acknowledged, the earlier versions of the log are no longer possible.
    this.possible = this.possible.slice(this.possible.indexOf(complete));
  }

  private async takeSnapshot(storage: Storage): Promise<void> {
    const index = this.snapshot.begun + 1;
    this.snapshot = { ...this.snapshot, begun: index };
    await storage.snapshotStore.write(snapshotMeta(index), chunksOf(snapshotBytes(index)));
    this.snapshot = { ...this.snapshot, acknowledged: index };
  }

  private async takeNote(storage: Storage): Promise<void> {
    const number = this.note.begun + 1;
    this.note = { ...this.note, begun: number };
    await storage.note.write(Buffer.from(String(number)));
    this.note = { ...this.note, acknowledged: number };
  }
}
