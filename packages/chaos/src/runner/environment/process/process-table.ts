import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';

import { runCommandSync } from './run-command.ts';

/**
 * A process as the kernel lists it. Its id may be reused after it exits, but the id and `started` together are unique.
 */
export interface ProcessEntry {
  readonly pid: number;
  /** Grows with the time of its start. */
  readonly started: number;
  readonly parent: number;
  /** The id of its session leader. Without `/proc`, this is the id of its process group leader. */
  readonly session: number;
  /** The letter that `ps` shows, such as `T` for stopped. */
  readonly state: string;
}

export const HAS_PROC: boolean = process.platform === 'linux' && existsSync('/proc/self/stat');

const SIGSTOP_BIT = 1 << 18;
const statBuffer = Buffer.alloc(2048);

/** All processes of this computer that have not ended; undefined where they cannot be listed, as on Windows. */
export function readProcessTable(): readonly ProcessEntry[] | undefined {
  if (!HAS_PROC) return runPs();
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? (readEntry(Number(name)) ?? []) : []));
}

/** A file of `/proc/<pid>`; empty if the process has ended or hides it. */
export function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

/** Whether no thread of the process can run its own code before SIGCONT. */
export function isStopped({ pid, state }: ProcessEntry): boolean {
  if (!HAS_PROC) return state === 'T';
  const states = threadsOf(pid).map((thread) => statFields(pid, `task/${thread}/stat`)[0] ?? 'X');
  // A thread in state D is waiting in the kernel, for a disk or in vfork. It stops as soon as that wait ends.
  if (!states.every((each) => 'TtDZX'.includes(each))) return false;
  if (states.some((each) => 'Tt'.includes(each))) return true;
  const pending = /^ShdPnd:\s*\w*(\w{8})$/m.exec(readProcFile(pid, 'status'))?.[1] ?? '0';
  return (Number.parseInt(pending, 16) & SIGSTOP_BIT) !== 0;
}

/** Whether any thread of the process or of its descendants is running or waiting for a disk. False without `/proc`. */
export function isBusy(pid: number): boolean {
  return threadsOf(pid).some(
    (thread) =>
      'RD'.includes(statFields(pid, `task/${thread}/stat`)[0] ?? 'X') ||
      (readProcFile(pid, `task/${thread}/children`).match(/\d+/g) ?? []).map(Number).some(isBusy),
  );
}

/** Reads what `ps -o pid=,ppid=,pgid=,state=,lstart=` prints. */
export function parsePs(output: string): readonly ProcessEntry[] {
  return [...output.matchAll(/^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S)\S*\s+(.+)$/gm)]
    .map(([, pid, parent, group, state = '', started = '']) => ({
      pid: Number(pid),
      started: Date.parse(`${started.trim()} UTC`),
      parent: Number(parent),
      session: Number(group),
      state,
    }))
    .filter(({ state }) => state !== 'Z');
}

function runPs(): readonly ProcessEntry[] | undefined {
  if (process.platform === 'win32') return undefined;
  const columns = ['pid', 'ppid', 'pgid', 'state', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
  const env = { ...process.env, LC_ALL: 'C', TZ: 'UTC' };
  const { code, stdout } = runCommandSync(['ps', '-A', ...columns], { env, timeoutMs: 10_000 });
  return code === 0 ? parsePs(stdout) : undefined;
}

/** Undefined if the process has ended, and without `/proc`. */
export function readEntry(pid: number): ProcessEntry | undefined {
  const fields = statFields(pid, 'stat');
  const [state, parent, , session] = fields;
  // The main thread becomes a zombie before the other threads have exited. Until they have, the process keeps its ports
  // and locks, so it still counts as alive.
  if (state === undefined || ('ZX'.includes(state) && Number(fields[17]) <= 1)) return undefined;
  return { pid, started: Number(fields[19]), parent: Number(parent), session: Number(session), state };
}

/**
 * The fields of a `stat` file that follow the program's name, which may itself contain any character. See
 * proc_pid_stat(5).
 */
function statFields(pid: number, name: string): readonly string[] {
  let file: number | undefined;
  try {
    // Use a single read into a shared buffer for speed. Every listing reads this file for every process, and blocks the
    // runner meanwhile.
    file = openSync(`/proc/${pid}/${name}`, 'r');
    const text = statBuffer.toString('latin1', 0, readSync(file, statBuffer));
    return text === '' ? [] : text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function threadsOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}
