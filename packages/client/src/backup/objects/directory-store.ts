import { randomUUID } from 'node:crypto';
import {
  link,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { ObjectStore, StoredObject } from './object-store.ts';

/** The name of a file that is still being written. */
const UNFINISHED = /^\.[0-9a-f-]{36}\.part$/;
/** Such a file was left by a crash if nothing was added to it for this long. */
const ABANDONED_MS = 3_600_000;

/** Objects as files, which only their owner can read. */
export class DirectoryStore implements ObjectStore {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  locate(name: string): string {
    return join(this.#root, name);
  }

  async *list(folder: string, after = ''): AsyncIterable<string> {
    const entries = await readdir(this.locate(folder), { withFileTypes: true }).catch(nullIfMissing);
    const names = (entries ?? []).map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name));
    yield* names.filter((name) => name > after && !UNFINISHED.test(name)).sort();
  }

  async has(name: string): Promise<boolean> {
    return (await stat(this.locate(name)).catch(nullIfMissing)) !== null;
  }

  read(name: string): Promise<Buffer | null> {
    return readFile(this.locate(name)).catch(nullIfMissing);
  }

  open(name: string): Promise<StoredObject | null> {
    return openFile(this.locate(name)).catch(nullIfMissing);
  }

  async create(name: string, bytes: Uint8Array): Promise<boolean> {
    try {
      // Unlike a rename, a link fails if the name is taken.
      await this.#publish(name, [bytes], link);
      return true;
    } catch (error) {
      const { code, syscall } = error as NodeJS.ErrnoException;
      if (code === 'EEXIST' && syscall === 'link') return false;
      throw error;
    }
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    await this.#removeAbandoned();
    await this.#publish(name, chunks, rename);
  }

  async delete(name: string): Promise<void> {
    await rm(this.locate(name), { force: true });
  }

  close(): void {
    // Nothing stays open between calls.
  }

  async #publish(
    name: string,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    giveName: (from: string, to: string) => Promise<void>,
  ): Promise<void> {
    const path = this.locate(name);
    await makeDirectory(dirname(path));
    const part = this.locate(`.${randomUUID()}.part`);
    try {
      await writeFile(part, chunks, { mode: 0o600, flag: 'wx', flush: true });
      await giveName(part, path);
    } finally {
      await rm(part, { force: true });
    }
    await syncDirectory(dirname(path));
  }

  async #removeAbandoned(): Promise<void> {
    for (const name of (await readdir(this.#root).catch(nullIfMissing)) ?? []) {
      const stats = UNFINISHED.test(name) ? await stat(this.locate(name)).catch(nullIfMissing) : null;
      if (stats !== null && Date.now() - stats.mtimeMs > ABANDONED_MS) await this.delete(name);
    }
  }
}

/** Fails with the errors of `fs.open`. */
export async function openFile(path: string): Promise<StoredObject> {
  return await objectOf(await open(path, 'r'));
}

export async function objectOf(file: FileHandle): Promise<StoredObject> {
  const { size } = await file.stat();
  return {
    size,
    read: async (at, length) => {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, at);
      return buffer.subarray(0, bytesRead);
    },
    close: () => file.close(),
  };
}

/** Makes the names in a directory durable. Not every system can sync a directory. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r').catch(() => null);
  await directory?.sync().catch(() => undefined);
  await directory?.close();
}

async function makeDirectory(path: string): Promise<void> {
  if ((await stat(path).catch(nullIfMissing)) !== null) return;
  await makeDirectory(dirname(path));
  await mkdir(path, { recursive: true, mode: 0o700 });
  await syncDirectory(dirname(path));
}

function nullIfMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}
