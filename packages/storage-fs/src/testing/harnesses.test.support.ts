import { cpSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SeededRandom } from '@seaworthy/core/testing';

import { openStorage, type Storage } from '../storage.ts';
import type { FileOperation } from './fault-plan.ts';
import { DIRECTORY } from './opened.test.support.ts';
import { SimulatedFileSystem } from './simulated-file-system.ts';

const SETTINGS = { clusterId: 'harbour', nodeId: 'n1', segmentBytes: 16 * 1024 } as const;

/** A directory whose storage can be opened again and again. */
export interface StorageHarness {
  openStorage(): Promise<Storage>;
  crash(): Promise<void>;
  end(): Promise<void>;
}

/** A harness on a simulated disk. A crash keeps a random part of the unsynced data. */
export class SimulatedHarness implements StorageHarness {
  readonly fileSystem = new SimulatedFileSystem();
  readonly #random: SeededRandom;
  readonly #fails: FileOperation;
  #open: Storage | null = null;

  constructor(options: { readonly seed: number; readonly fails?: FileOperation }) {
    this.#random = new SeededRandom(options.seed);
    this.#fails = options.fails ?? 'write';
  }

  async openStorage(): Promise<Storage> {
    await this.#open?.close();
    this.#open = await openStorage({
      ...SETTINGS,
      directory: DIRECTORY,
      fileSystem: this.fileSystem,
      random: this.#random,
    });
    return this.#open;
  }

  crash(): Promise<void> {
    this.#open = null;
    this.fileSystem.crash({ random: this.#random, chance: this.#random.pick([0, 0.5, 1]) });
    return Promise.resolve();
  }

  failNext(): void {
    this.fileSystem.fail({ operation: this.#fails, code: 'EIO' });
  }

  end(): Promise<void> {
    return Promise.resolve();
  }
}

/** A harness on real files. It imitates a crash by copying the directory while the store is running. */
export class RealHarness implements StorageHarness {
  readonly #opened: Storage[] = [];
  readonly #root: Promise<string> = mkdtemp(join(tmpdir(), 'storage-fs-conformance-'));
  #lives = 0;

  async openStorage(): Promise<Storage> {
    await this.#opened.at(-1)?.close();
    const storage = await openStorage({ ...SETTINGS, directory: await this.#directory() });
    this.#opened.push(storage);
    return storage;
  }

  async crash(): Promise<void> {
    const before = await this.#directory();
    this.#lives += 1;
    const after = await this.#directory();
    // A removal or a rename may be in progress in the thread pool, and make the copy fail. Retrying is enough, because
    // no further operation can begin while this synchronous loop runs.
    for (let attempt = 1; ; attempt++) {
      try {
        return cpSync(before, after, {
          recursive: true,
          filter: (path) => !/[\\/]lock(?:\.guard)?$/.test(path),
        });
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || attempt > 4) throw error;
        rmSync(after, { recursive: true, force: true });
      }
    }
  }

  async end(): Promise<void> {
    await Promise.allSettled(this.#opened.map((storage) => storage.close()));
    await rm(await this.#root, { recursive: true });
  }

  async #directory(): Promise<string> {
    return join(await this.#root, `life-${this.#lives}`);
  }
}
