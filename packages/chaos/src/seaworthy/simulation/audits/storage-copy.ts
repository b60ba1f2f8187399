import type { SnapshotMeta, StoredLog } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { openStorage, type Storage } from '@seaworthy/storage-fs';
import type { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';

import { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import { Scheduler, settlePromises } from '../../../simulator/engine/world/scheduler.ts';
import { DIRECTORY } from '../../../simulator/engine/world/simulated-node.ts';
import { OpenFiles } from './open-files.ts';
import { assertAudit, outcomeOf } from './properties.ts';

export const SEGMENT_BYTES = 4_096;
/** The time limit for one use of the storage. It is longer than any delay that the storage itself waits for. */
const PATIENCE_MS = 10_000;

/** A storage that has loaded its log. */
export interface Loaded extends Pick<
  Storage,
  'logStore' | 'snapshotStore' | 'isSpaceLow' | 'scrub' | 'close'
> {
  readonly log: StoredLog;
}

/** A copy of a node's disk, with a virtual time of its own. */
export class StorageCopy {
  readonly disk: SimulatedFileSystem;
  /** The codes of the storage's warnings. */
  readonly warnings: string[] = [];
  readonly #nodeId: string;
  readonly #files: OpenFiles;
  readonly #scheduler = new Scheduler();
  readonly #clock = new ProcessClock(new ComputerClock(this.#scheduler, 0), new EventLoop(this.#scheduler));

  constructor(disk: SimulatedFileSystem, nodeId: string) {
    this.disk = disk.copy();
    this.#nodeId = nodeId;
    this.#files = new OpenFiles(this.disk);
  }

  copy(): StorageCopy {
    return new StorageCopy(this.disk, this.#nodeId);
  }

  /** Opens the storage, runs `work`, and closes the storage again. Rejects if opening the storage or `work` fails. */
  async use<Value>(work: (storage: Loaded) => Promise<Value>, repair = false): Promise<Value> {
    const before = this.#segmentSizes();
    const using = this.#use(work, repair);
    let hasEnded = false;
    void outcomeOf(using).then(() => (hasEnded = true));
    const isOver = (): boolean => hasEnded;
    const endMs = this.#scheduler.nowMs + PATIENCE_MS;
    do await settlePromises();
    while (!isOver() && this.#scheduler.step(endMs));
    assertAudit(isOver(), 'call-kept', () => `a call of the storage of ${this.#nodeId} never ends`);
    const [{ paths }, { timers }] = [this.#files, this.#clock];
    assertAudit(
      paths.length + timers === 0,
      'nothing-left',
      () =>
        `the storage of ${this.#nodeId} is closed, and has ${timers} timers and the open files [${paths.join(', ')}]`,
    );
    // A segment's space is allocated in advance, so that recovery cannot fail on a full disk. No segment may therefore
    // grow.
    for (const [path, bytes] of this.#segmentSizes())
      assertAudit(
        bytes <= (before.get(path) ?? bytes),
        'nothing-left',
        () => `${path} has grown to ${bytes} bytes`,
      );
    return await using;
  }

  /** Resolves after `ms` of virtual time. It works only inside {@link use}. */
  after(ms: number): Promise<void> {
    return new Promise((resolve) => this.#scheduler.schedule(ms, resolve));
  }

  #segmentSizes(): ReadonlyMap<string, number> {
    const segments = this.disk.files().filter((path) => path.endsWith('.wal'));
    return new Map(segments.map((path) => [path, this.disk.contents(path).length]));
  }

  async #use<Value>(work: (storage: Loaded) => Promise<Value>, repair: boolean): Promise<Value> {
    const storage = await openStorage({
      directory: DIRECTORY,
      clusterId: 'seaworthy',
      nodeId: this.#nodeId,
      fileSystem: this.disk,
      random: new SeededRandom(this.disk.calls),
      clock: this.#clock,
      segmentBytes: SEGMENT_BYTES,
      repair,
      onWarning: ({ code }) => void this.warnings.push(code),
    });
    try {
      return await work({ ...storage, log: await storage.logStore.load() });
    } finally {
      // Ignore a failure to close. Only the writes that were acknowledged earlier matter.
      await outcomeOf(storage.close());
    }
  }
}

export async function readSnapshot(
  { snapshotStore }: Loaded,
  meta: SnapshotMeta,
  offset = 0,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of snapshotStore.read(meta, offset)) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}
