import { randomUUID } from 'node:crypto';
import {
  copyFile,
  lstat,
  mkdir,
  readdir,
  readFile,
  rename,
  rm,
  symlink,
  unlink,
  writeFile,
} from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

import { ChaosError, messageOf } from '../../../errors.ts';
import { fromFolderName, toFolderName, type Instant } from '../../../util/temporal.ts';
import { STAMPS_FOLDER } from '../../environment/logs/stamps.ts';
import { JOURNAL_FILE, LONG_MESSAGES_FILE } from '../../environment/stdio/journal.ts';
import { StoredHistory } from '../../history/stored-history.ts';

/** The files of a run. */
export const RUN_FILES = {
  experiment: 'experiment.json',
  history: 'history.jsonl',
  keys: 'keys.jsonl',
  clocks: 'clocks.jsonl',
  live: 'live.jsonl',
  messages: JOURNAL_FILE,
  longMessages: LONG_MESSAGES_FILE,
  plan: 'plan.json',
  shrunkPlan: 'shrunk-plan.json',
  results: 'results.json',
  report: 'index.html',
  logs: 'logs',
  logStamps: STAMPS_FOLDER,
} as const;

/**
 * The default directory of runs: `store` in the root of the enclosing nx workspace (task runners start
 * scripts in a package's folder), or else in `start`.
 */
export function defaultStore(start: string): string {
  for (let folder = resolve(start); ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'nx.json'))) return join(folder, 'store');
    if (folder === dirname(folder)) return join(resolve(start), 'store');
  }
}

/** The folder of one run. */
export class RunFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Makes `store/<name>/<timestamp>/`. */
  static async create(store: string, name: string, instant: Instant): Promise<RunFolder> {
    const parent = join(resolve(store), name);
    const refuse = cannotWrite(store);
    await mkdir(parent, { recursive: true }).catch(refuse);
    const base = toFolderName(instant);
    for (let attempt = 1; ; attempt++) {
      const folder = attempt === 1 ? base : `${base}-${attempt}`;
      try {
        await mkdir(join(parent, folder));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EEXIST') continue;
        refuse(error);
      }
      await mkdir(join(parent, folder, RUN_FILES.logs));
      return new RunFolder(join(parent, folder));
    }
  }

  /**
   * Points two `latest` links at this run: the link among the runs of the same name, and the link for the whole store.
   */
  async becomeLatest(): Promise<void> {
    const parent = dirname(this.path);
    await pointAt(join(parent, 'latest'), basename(this.path));
    await pointAt(join(dirname(parent), 'latest'), join(basename(parent), basename(this.path)));
  }

  /** Removes the folder of a run that never began. */
  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }

  file(name: keyof typeof RUN_FILES): string {
    return join(this.path, RUN_FILES[name]);
  }

  /** The events of the run, read from its files whenever they are iterated. */
  history(): StoredHistory {
    const keys = this.file('keys');
    return new StoredHistory([this.file('history'), ...(existsSync(keys) ? [keys] : [])]);
  }

  /** The path of a node's log, relative to the run's folder. */
  logPath(node: string): string {
    return `${RUN_FILES.logs}/${node}.log`;
  }

  logFile(node: string): string {
    return join(this.path, this.logPath(node));
  }

  /** The names of all logs: of the nodes, of other services, and of client programs. */
  async logNames(): Promise<string[]> {
    const files = await readdir(this.file('logs')).catch(() => []);
    return files.filter((name) => name.endsWith('.log')).map((name) => basename(name, '.log'));
  }

  async writeJson(name: 'experiment' | 'results' | 'plan' | 'shrunkPlan', value: unknown): Promise<void> {
    await writeWhole(this.file(name), `${JSON.stringify(value, null, 2)}\n`);
  }

  async writeReport(html: string): Promise<void> {
    await writeWhole(this.file('report'), html);
  }

  async writeClocks(samples: readonly unknown[]): Promise<void> {
    await writeWhole(this.file('clocks'), samples.map((sample) => `${JSON.stringify(sample)}\n`).join(''));
  }

  async readText(name: 'experiment' | 'clocks'): Promise<string> {
    try {
      return await readFile(this.file(name), 'utf8');
    } catch (cause) {
      const text = `${this.path} is not the directory of a run: ${messageOf(cause)}`;
      throw new ChaosError('bad_run_folder', text, { cause });
    }
  }

  /**
   * Copies a node's log into the run's folder, unless it was written there. A node that logged nothing has no log file.
   */
  async collectLog(node: string, from: string): Promise<void> {
    if (resolve(from) === resolve(this.logFile(node))) return;
    try {
      await copyFile(from, this.logFile(node));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}

/** Lists the runs in a store, newest first. Folders that are not runs are ignored. */
export async function listRuns(store: string): Promise<{ name: string; run: string }[]> {
  const runs: { name: string; run: string }[] = [];
  for (const name of await folders(store)) {
    for (const run of await folders(join(store, name))) {
      if (fromFolderName(run) !== undefined) runs.push({ name, run });
    }
  }
  return runs.sort((a, b) => (a.run < b.run ? 1 : -1));
}

async function folders(path: string): Promise<string[]> {
  try {
    const entries = await readdir(path, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** Atomic replace: a reader finds the old file or the new one, never half of it. */
async function writeWhole(path: string, text: string): Promise<void> {
  await writeFile(`${path}.tmp`, text).catch(cannotWrite(path));
  await rename(`${path}.tmp`, path);
}

/**
 * Updates a link. A failure causes only a warning, because a run does not need the link and some file systems do not
 * support links.
 */
async function pointAt(link: string, target: string): Promise<void> {
  if ((await lstat(link).catch(() => null))?.isSymbolicLink() === false)
    return process.emitWarning(`${link} cannot point at this run: it exists and is not a link`);
  try {
    if (process.platform === 'win32') await replaceJunction(link, target);
    else await replaceSymlink(link, target);
  } catch (error) {
    // Remove the old link, which would otherwise make an earlier run look like this run.
    await unlink(link).catch(() => undefined);
    process.emitWarning(`${link} cannot point at this run: ${messageOf(error)}`);
  }
}

async function replaceSymlink(link: string, target: string): Promise<void> {
  // Use a unique temporary name, because several runs may share a store.
  const draft = `${link}.${randomUUID()}.tmp`;
  await symlink(target, draft);
  await rename(draft, link).finally(() => rm(draft, { force: true }));
}

/**
 * An ordinary Windows account may create junctions, but not symbolic links. A rename cannot replace a junction, so the
 * old junction is removed first.
 */
async function replaceJunction(link: string, target: string): Promise<void> {
  await unlink(link).catch(() => undefined);
  await symlink(resolve(dirname(link), target), link, 'junction');
}

function cannotWrite(path: string): (cause: unknown) => never {
  return (cause) => {
    throw new ChaosError('bad_arguments', `cannot write to ${path}: ${messageOf(cause)}`, { cause });
  };
}
