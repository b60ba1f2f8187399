import { readFileSync, readlinkSync } from 'node:fs';
import os from 'node:os';

/** What tells one machine from another, and one start of it from the next. */
interface Machine {
  readonly host: string;
  /** The id that was given to the system when it was installed; empty where there is none, as in many containers. */
  readonly machine: string;
  /** The kernel's name for its own start, the same in all containers; empty where the kernel gives none. */
  readonly boot: string;
}

/** The process that holds a lock, as its lock file tells. */
export interface Owner {
  readonly pid: number;
  readonly host: string;
  /** When the process started, in the kernel's own ticks; empty where the kernel does not tell. */
  readonly started: string;
  /** The kernel's name for the set of process ids that `pid` is from; empty where there is but one. */
  readonly processes: string;
  /** What release 0.1.0 does not tell. */
  readonly more: (Machine & LockKind) | null;
}

/** How a lock is held. */
export interface LockKind {
  /** Whether it rests on this file alone. */
  readonly weak: boolean;
  /** A socket beside the lock file that answers as long as its owner lives; empty where there is none. */
  readonly door: string;
}

/** One line of JSON about this process. */
export function describeThisProcess(kind: LockKind): string {
  const { pid } = process;
  const [started, processes] = [startOf(pid), processNamespace()];
  const since = new Date().toISOString();
  return `${JSON.stringify({ pid, ...thisMachine(), started, processes, ...kind, since })}\n`;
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
  const { pid, host, started, processes, machine, boot, weak, door } = value as Record<string, unknown>;
  if (typeof pid !== 'number' || !Number.isSafeInteger(pid) || pid <= 0) return null;
  if (typeof host !== 'string' || typeof started !== 'string' || typeof processes !== 'string') return null;
  const owner = { pid, host, started, processes };
  if (typeof machine !== 'string' || typeof boot !== 'string' || typeof door !== 'string')
    return { ...owner, more: null };
  if (!/^[\w.-]*$/.test(door)) return null;
  return { ...owner, more: { host, machine, boot, weak: weak === true, door } };
}

/** Where a process is, as seen from here. */
export type Whereabouts =
  /** Among the processes of this one: {@link isAlive} tells. */
  | 'here'
  /** On this machine, in another container; its socket (`door`) tells whether it runs. */
  | 'beside'
  /** On this machine before it was started anew: gone. */
  | 'before'
  /** On another machine, or nothing tells that it is not. */
  | 'elsewhere';

export function whereIs({ host, processes, more }: Owner): Whereabouts {
  const here = thisMachine();
  if (more === null) {
    if (host !== here.host) return 'elsewhere';
    return processes === processNamespace() ? 'here' : 'before';
  }
  const isSameHost = host === here.host && more.machine === here.machine;
  if (more.boot !== here.boot) return isSameHost ? 'before' : 'elsewhere';
  if (here.boot === '' && !isSameHost) return 'elsewhere';
  if (processes === processNamespace()) return 'here';
  return more.door === '' ? 'elsewhere' : 'beside';
}

/** Whether a process lives that is {@link whereIs} here. */
export function isAlive({ pid, started }: Owner): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  return started === '' || started === startOf(pid);
}

function thisMachine(): Machine {
  return {
    host: os.hostname(),
    machine: firstLineOf('/etc/machine-id'),
    boot: firstLineOf('/proc/sys/kernel/random/boot_id'),
  };
}

function firstLineOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').split('\n', 1)[0] ?? '';
  } catch {
    return '';
  }
}

/** Process ids are used again; together with the time of its start, one names a process for good. */
function startOf(pid: number): string {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The second field, the program's name, may hold spaces and parentheses; field 22 counts from its end.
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
