import { spawnSync } from 'node:child_process';
import { readFileSync, readlinkSync, statfsSync } from 'node:fs';
import os from 'node:os';
import { dirname } from 'node:path';

/**
 * The statfs(2) type numbers of ext4, XFS, Btrfs, ZFS and F2FS. Only one kernel at a time mounts such a file system.
 */
const LOCAL_FILE_SYSTEMS = [0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010];
/** Covers the rounding of `ps` and small corrections of the clock. */
const START_TOLERANCE_MS = 2000;

/** Identifies a machine, and its current boot. */
interface Machine {
  readonly host: string;
  /** The id that the system was given when it was installed. It is empty if there is none, as in many containers. */
  readonly machine: string;
  /** The kernel's boot id, which is the same in all containers; empty if the kernel has none. */
  readonly boot: string;
  /** Whether the lock file is known to be on a disk that this machine alone has mounted. */
  readonly localDisk: boolean;
}

/** The process that holds a lock, according to the lock file. */
export interface Owner {
  readonly pid: number;
  readonly host: string;
  /** When the process started, in the kernel's clock ticks. Empty if the kernel does not report it. */
  readonly started: string;
  /** The PID namespace that `pid` belongs to; empty if the system has only one. */
  readonly processes: string;
  /** When it took the lock, in milliseconds since 1970; NaN if the file does not tell. */
  readonly sinceMs: number;
  /** Null if the lock file has the short format, which lacks these fields. */
  readonly more: (Machine & LockKind) | null;
}

/** How a lock is held. */
export interface LockKind {
  /** True if this file is not locked with flock(2). */
  readonly weak: boolean;
  /**
   * The name of a socket beside the lock file that accepts connections as long as the owner is alive. Empty if there is
   * no such socket.
   */
  readonly door: string;
  /**
   * The platform on which the owner holds the guard file. That platform's kernel keeps the guard locked as long as the
   * owner is alive. Empty if there is no guard.
   */
  readonly guard: string;
}

/** One line of JSON about this process, for the lock file `path`. */
export function describeThisProcess(path: string, kind: LockKind): string {
  const { pid } = process;
  const [started, processes] = [startOf(pid), processNamespace()];
  const since = new Date().toISOString();
  return `${JSON.stringify({ pid, ...thisMachine(path), started, processes, ...kind, since })}\n`;
}

/** Reads what {@link describeThisProcess} wrote, in any release; null for anything else. */
export function parseOwner(text: string): Owner | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null) return null;
  const { pid, host, started, processes, machine, boot, weak, door, guard, localDisk, since } =
    value as Record<string, unknown>;
  if (typeof pid !== 'number' || !Number.isSafeInteger(pid) || pid <= 0) return null;
  if (typeof host !== 'string' || typeof started !== 'string' || typeof processes !== 'string') return null;
  const owner = {
    pid,
    host,
    started,
    processes,
    sinceMs: typeof since === 'string' ? Date.parse(since) : NaN,
  };
  if (typeof machine !== 'string' || typeof boot !== 'string' || typeof door !== 'string')
    return { ...owner, more: null };
  if (!/^[\w.-]*$/.test(door)) return null;
  const kind = { weak: weak === true, door, guard: typeof guard === 'string' ? guard : '' };
  return { ...owner, more: { host, machine, boot, localDisk: localDisk === true, ...kind } };
}

/** Where a process is, as seen from here. */
export type Whereabouts =
  /** In the same PID namespace as this process, so {@link isAlive} can check it. */
  | 'here'
  /** On this machine, in another container; its socket (`door`) tells whether it runs. */
  | 'beside'
  /** On this machine before its last reboot, so the process is gone. */
  | 'before'
  /** On another machine, or not known to be on this one. */
  | 'elsewhere';

export function whereIs(path: string, { host, processes, more }: Owner): Whereabouts {
  const here = thisMachine(path);
  if (more === null) {
    if (host !== here.host) return 'elsewhere';
    return processes === processNamespace() ? 'here' : 'before';
  }
  const isSameHost = host === here.host && more.machine === here.machine;
  // A process without /proc knows no boot id, even if it runs on the same machine as a process that knows one. The two
  // boot ids cannot be compared in that case.
  if ((more.boot === '') !== (here.boot === '')) return 'elsewhere';
  if (more.boot !== here.boot)
    return isSameHost || (more.localDisk && here.localDisk) ? 'before' : 'elsewhere';
  if (here.boot === '' && !isSameHost) return 'elsewhere';
  if (processes === processNamespace()) return 'here';
  return more.door === '' ? 'elsewhere' : 'beside';
}

/** Whether a process that {@link whereIs} has located `here` is alive. */
export function isAlive({ pid, started, sinceMs }: Owner): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  if (started === '') return !hasStartedAfter(pid, sinceMs + START_TOLERANCE_MS);
  // /proc may hide the processes of other users, so an unknown start time counts as a match.
  return [started, ''].includes(startOf(pid));
}

/**
 * Whether the process started after this time. Returns false if that cannot be determined. Windows has no `ps`, and on
 * Linux the times that `ps` reports shift when the clock is set.
 */
function hasStartedAfter(pid: number, timeMs: number): boolean {
  if (process.platform === 'win32' || process.platform === 'linux') return false;
  const options = { encoding: 'utf8', env: { LC_ALL: 'C', TZ: 'UTC' }, timeout: 10_000 } as const;
  const { status, stdout } = spawnSync('/bin/ps', ['-o', 'lstart=', '-p', String(pid)], options);
  return status === 0 && Date.parse(`${stdout.trim()} UTC`) > timeMs;
}

function isOnLocalDisk(path: string): boolean {
  try {
    return process.platform === 'linux' && LOCAL_FILE_SYSTEMS.includes(statfsSync(dirname(path)).type);
  } catch {
    return false;
  }
}

function thisMachine(path: string): Machine {
  return {
    host: os.hostname(),
    machine: firstLineOf('/etc/machine-id'),
    boot: firstLineOf('/proc/sys/kernel/random/boot_id'),
    localDisk: isOnLocalDisk(path),
  };
}

function firstLineOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').split('\n', 1)[0] ?? '';
  } catch {
    return '';
  }
}

/** Process ids are reused, but an id together with its start time identifies a process for good. */
function startOf(pid: number): string {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The start time is field 22. The second field is the program's name, which may contain spaces and parentheses, so
    // the fields are counted from the end of that name.
    return line.slice(line.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch {
    return '';
  }
}

function processNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}
