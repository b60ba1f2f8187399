import { randomUUID } from 'node:crypto';

import { holdChange } from '../../process/cleanup/hold-change.ts';
import { runIn, type Shell } from '../../shell.ts';
import { copyLibrary, faketimeOffset, RENAMED, SITECUSTOMIZE, WAITS } from './faketime.ts';

const CREATE = `umask 022; mkdir "$1"; echo +0 >"$1/offset"; printf %s "$2" >"$1/sitecustomize.py"
: >"$1/pids"; chmod 666 "$1/pids"`;

/**
 * Records the process id. libfaketime 0.9.10 creates shared memory that is named after the first process to load the
 * library, and leaves that memory behind if the process is killed.
 */
const RECORD_PID = 'echo $$ >>"$0"; exec "$@"';
const REMOVE = `for pid in $(grep -sx '[0-9]*' "$1/pids"); do rm -f "/dev/shm/faketime_shm_$pid" "/dev/shm/sem.faketime_sem_$pid"; done
rm -rf "$1" "$3"`;

/**
 * Replaces the offset file, and prints the access time of the old file. The new file has an access time of 0 until a
 * process reads it.
 */
const REPLACE = `set -e; umask 022
printf %s "$2" >"$1.new"; touch -a -d @0 "$1.new"
stat -c %X "$1"; mv "$1.new" "$1"`;

/**
 * The file from which the processes of one node read the offset of their wall clock. libfaketime reads it when a
 * process starts or asks for the time, so its access time shows whether the node has applied an offset.
 */
export class FaketimeFile {
  /**
   * The folder is on an in-memory filesystem, which records access times even if the disks are mounted with `noatime`.
   */
  readonly folder: string = `/dev/shm/seaworthy-clock-${randomUUID()}`;
  readonly path: string = `${this.folder}/offset`;
  /** A folder for the library, in case the in-memory filesystem does not allow executing programs. */
  readonly #onDisk = `/var/tmp/seaworthy-clock-${randomUUID()}`;
  readonly #machine: Shell;
  #remove: (() => Promise<void>) | undefined;
  #writtenMs = 0;
  #takenMs = 0;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(machine: Shell) {
    this.#machine = machine;
  }

  async create(): Promise<void> {
    const args = [this.folder, SITECUSTOMIZE, this.#onDisk];
    this.#remove = await holdChange(this.#machine, { apply: CREATE, undo: REMOVE, args });
  }

  /**
   * Makes a copy of `library` that does not intercept the functions in {@link WAITS}. The copy for Python does not
   * intercept those in {@link RENAMED} either. Returns the path of the copy, or undefined if the machine cannot load
   * it.
   */
  async copy(library: string, isForPython: boolean): Promise<string | undefined> {
    const script = isForPython ? copyLibrary('python', [...WAITS, ...RENAMED]) : copyLibrary('usual', WAITS);
    const argv = ['sh', '-c', script, 'sh', this.folder, library, this.#onDisk];
    return (await runIn(this.#machine, argv)) || undefined;
  }

  /** Wraps a command that loads libfaketime, so that the library's leftovers are removed together with this file. */
  track(argv: readonly string[]): readonly string[] {
    return ['/bin/sh', '-c', RECORD_PID, `${this.folder}/pids`, ...argv];
  }

  async write(offsetMs: number): Promise<void> {
    await this.#serialized(async () => {
      await this.#noteAccess(['sh', '-c', REPLACE, 'sh', this.path, faketimeOffset(offsetMs)]);
      this.#writtenMs = offsetMs;
    });
  }

  /** The last offset that a process of the node has read. An offset of 0 counts as read as soon as it is written. */
  async takenMs(): Promise<number> {
    return await this.#serialized(async () => {
      if (this.#writtenMs === 0) this.#takenMs = 0;
      else await this.#noteAccess(['stat', '-c', '%X', this.path]);
      return this.#takenMs;
    });
  }

  async remove(): Promise<void> {
    await this.#queue;
    await this.#remove?.();
  }

  async #noteAccess(argv: readonly string[]): Promise<void> {
    const wasRead = Number(await runIn(this.#machine, argv)) > 0;
    if (wasRead || this.#writtenMs === 0) this.#takenMs = this.#writtenMs;
  }

  async #serialized<Result>(act: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(act);
    this.#queue = done.catch(() => undefined);
    return await done;
  }
}
