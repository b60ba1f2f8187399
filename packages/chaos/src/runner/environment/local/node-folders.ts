import { chmod, copyFile, cp, lstat, mkdir, rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';

import { removeFolderAtExit } from '../process/cleanup/remove-at-exit.ts';
import { temporaryFolder, type TemporaryFolder } from '../process/cleanup/temporary-folder.ts';
import type { EnvironmentOptions } from '../environment.ts';
import { runIn } from '../shell.ts';
import { asUser, type SystemUser } from '../system-user.ts';

/**
 * The folders of local nodes: logs, data, and the scratch files through which faults reach a node. They are in the
 * run's folder, unless the system's user cannot reach that, as under `/root`.
 */
export class NodeFolders {
  readonly logs: string;
  readonly data: string;
  readonly scratch: string;
  readonly #directory: string;
  readonly #keepsData: boolean;
  readonly #elsewhere: TemporaryFolder | undefined;
  #cancelRemovals: readonly (() => void)[] = [];

  private constructor({ directory, keepData = false }: EnvironmentOptions, elsewhere?: TemporaryFolder) {
    this.#directory = resolve(directory);
    this.#keepsData = keepData;
    this.#elsewhere = elsewhere;
    this.logs = join(this.#directory, 'logs');
    this.data = join(elsewhere?.path ?? this.#directory, 'data');
    this.scratch = join(elsewhere?.path ?? this.#directory, 'controls');
  }

  static async create(options: EnvironmentOptions, user: SystemUser | undefined): Promise<NodeFolders> {
    const isReachable = user === undefined || (await canEnter(user, resolve(options.directory)));
    const elsewhere = isReachable ? undefined : await temporaryFolder('seaworthy-nodes-');
    const folders = new NodeFolders(options, elsewhere);
    const { logs, data, scratch } = folders;
    await Promise.all([logs, data, scratch].map((folder) => mkdir(folder, { recursive: true })));
    if (user !== undefined)
      for (const folder of [data, scratch, ...(elsewhere ? [elsewhere.path] : [])])
        await chmod(folder, 0o711);
    return folders;
  }

  removeAtExit(): void {
    if (this.#cancelRemovals.length === 0) this.#cancelRemovals = this.#transient().map(removeFolderAtExit);
  }

  /** A copy of a file that every user can read. */
  async share(file: string): Promise<string> {
    const copy = join(this.scratch, basename(file));
    await copyFile(file, copy);
    await chmod(copy, 0o644);
    return copy;
  }

  /** Leaves the logs in the run's folder, and the data if it is to be kept. */
  async remove(): Promise<void> {
    if (this.#keepsData && this.#elsewhere !== undefined)
      await cp(this.data, join(this.#directory, 'data'), {
        recursive: true,
        verbatimSymlinks: true,
        filter: (path) => lstat(path).then((file) => !file.isSocket() && !file.isFIFO()),
      });
    for (const folder of this.#transient()) await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    await this.#elsewhere?.remove();
    for (const cancel of this.#cancelRemovals) cancel();
  }

  #transient(): readonly string[] {
    return this.#keepsData ? [this.scratch] : [this.scratch, this.data];
  }
}

function canEnter(user: SystemUser, folder: string): Promise<boolean> {
  return runIn(asUser(user), ['test', '-x', folder]).then(
    () => true,
    () => false,
  );
}
