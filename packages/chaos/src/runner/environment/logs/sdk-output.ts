// Collects what Antithesis' SDKs write to the file that `ANTITHESIS_SDK_LOCAL_OUTPUT` names.
//
// Many releases of these SDKs empty the file when a process starts, so no two processes may share it. A new name for
// each start would not be enough: a container's variables are fixed, the engine restarts containers by itself, and a
// node's processes inherit one value. A named pipe does not work either, because the Go SDK falls silent if it cannot
// truncate its file. So each node has a folder, and the runner renames the file as soon as it appears. The process that
// created it goes on writing through its descriptor, and the next process creates a new file.
import { randomUUID } from 'node:crypto';
import { chmodSync, constants, existsSync, mkdirSync, renameSync, watch, type FSWatcher } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';

import { messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import { temporaryFolder, type TemporaryFolder } from '../process/cleanup/temporary-folder.ts';
import { LineReader, type Line } from './line-reader.ts';

export const SDK_VARIABLE = 'ANTITHESIS_SDK_LOCAL_OUTPUT';
export const SDK_FILE = 'output.jsonl';
/** The poll covers file systems that report no changes. */
const POLL_MS = 100;
/** The Java SDK reopens the file for each record, and so leaves many files. A poll reads only this many, in turn. */
const FILES_PER_POLL = 32;

export interface SdkListener {
  /** A line may be passed more than once. */
  onLine(node: string, line: Line): void;
  /** Some of the node's records may be missing. */
  onLoss(node: string, why: string): void;
  /** No node was given a file. */
  onUnavailable(why: string): void;
}

interface OutputFile {
  readonly node: string;
  readonly reader: LineReader;
}

/** Does nothing without a listener. The folders are temporary, so that no disk fault reaches them. */
export class SdkOutput {
  listener: SdkListener | undefined;
  #root: TemporaryFolder | undefined;
  #poll: NodeJS.Timeout | undefined;
  #isClosed = false;
  #hasWarned = false;
  #renamed = 0;
  readonly #folders = new Map<string, string>();
  readonly #watchers: FSWatcher[] = [];
  /** By path. The file that was read longest ago comes first. */
  readonly #files = new Map<string, OutputFile>();

  /**
   * Makes the temporary folder in the first of `parents` that suits the nodes. Undefined stands for the system's
   * temporary folder. `findObstacle` returns why the nodes cannot reach a folder.
   */
  async open(
    parents: readonly (string | undefined)[] = [undefined],
    findObstacle?: (folder: string) => Promise<string | undefined>,
  ): Promise<void> {
    if (this.listener === undefined) return;
    let obstacle = '';
    for (const parent of parents) {
      const root = await temporaryFolder('seaworthy-assertions-', parent);
      await chmod(root.path, 0o711);
      const found = await findObstacle?.(root.path);
      if (found === undefined && !this.#isClosed) {
        this.#root = root;
        this.#poll = setInterval(() => this.#readSome(), POLL_MS).unref();
        return;
      }
      obstacle = found ?? obstacle;
      await root.remove();
    }
    this.listener.onUnavailable(obstacle);
  }

  /**
   * The node's folder, or undefined if nothing is collected. `own` holds the variables that the user has given the
   * node.
   */
  folderOf(node: string, own: Readonly<Record<string, unknown>> = {}): string | undefined {
    if (this.#root === undefined) return undefined;
    if (own[SDK_VARIABLE] !== undefined && !this.#hasWarned) {
      warn(`the runner replaces ${SDK_VARIABLE} of ${node}, because it judges the assertions itself`);
      this.#hasWarned = true;
    }
    return this.#folders.getOrInsertComputed(node, () => this.#makeFolder(node, this.#root?.path ?? ''));
  }

  /** The variable for a process of this computer that is about to start. */
  variablesOf(node: string, own?: Readonly<Record<string, string>>): Record<string, string> {
    const folder = this.folderOf(node, { ...process.env, ...own });
    this.setAside(node);
    return folder === undefined ? {} : { [SDK_VARIABLE]: join(folder, SDK_FILE) };
  }

  /** Renames the node's file, if it has one. Call this before a start, since a notice of the file may still be pending. */
  setAside(node: string): void {
    const folder = this.#folders.get(node);
    if (folder === undefined || !existsSync(join(folder, SDK_FILE))) return;
    const from = join(folder, SDK_FILE);
    const file = this.#files.get(from) ?? this.#newFile(node);
    let path = join(folder, `${++this.#renamed}.jsonl`);
    try {
      renameSync(from, path);
      this.#files.delete(from);
    } catch {
      // Windows does not rename a file that is open. It is read in place until its process has ended.
      path = from;
    }
    this.#read(path, file);
  }

  /** Call this once the nodes have stopped. It reads the rest, and removes the folders. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#poll);
    for (const watcher of this.#watchers) watcher.close();
    for (const node of this.#folders.keys()) this.setAside(node);
    for (const [path, file] of [...this.#files]) {
      this.#read(path, file);
      // Processes that started in the same instant share a file, and may have overwritten lines that were already read.
      const again = this.#newFile(file.node);
      this.#read(path, again);
      again.reader.end();
    }
    const root = this.#root;
    this.#root = undefined;
    this.#folders.clear();
    await root?.remove().catch((error: unknown) => warn(`${root.path} is left behind: ${messageOf(error)}`));
  }

  #makeFolder(node: string, root: string): string {
    // A node may switch to any user, so everyone may write here. Other users of this computer cannot list the parent
    // to learn the name.
    const folder = join(root, randomUUID());
    mkdirSync(folder);
    chmodSync(folder, 0o777);
    const onChange = (_: unknown, name: string | null): void => {
      if (name === SDK_FILE) return this.setAside(node);
      const path = join(folder, name ?? '');
      const file = this.#files.get(path);
      if (file !== undefined) this.#read(path, file);
    };
    try {
      this.#watchers.push(watch(folder, { persistent: false }, onChange).on('error', () => undefined));
    } catch {
      // The user's limit of watches may be reached. The poll finds the files too.
    }
    return folder;
  }

  #newFile(node: string): OutputFile {
    return { node, reader: new LineReader((line) => this.listener?.onLine(node, line)) };
  }

  #readSome(): void {
    for (const node of this.#folders.keys()) this.setAside(node);
    for (const [path, file] of [...this.#files.entries().take(FILES_PER_POLL)]) this.#read(path, file);
  }

  #read(path: string, file: OutputFile): void {
    const { node, reader } = file;
    this.#files.delete(path);
    this.#files.set(path, file);
    try {
      // A link that a container has made must not lead the runner to a file of this computer.
      const next = (): number => reader.read(path, constants.O_NOFOLLOW);
      // Stop if the writer is as fast as the reader, so that the runner is not blocked.
      for (let before = Infinity, left = next(); left > 0 && left < before; left = next()) before = left;
      if (reader.wasTruncated) this.listener?.onLoss(node, 'its file was emptied while it was in use');
    } catch (error) {
      this.listener?.onLoss(node, (error as NodeJS.ErrnoException).code ?? messageOf(error));
    }
  }
}
