import { readFile } from 'node:fs/promises';
import { cpus } from 'node:os';

/** Linux reports the CPU time of a process in hundredths of a second, regardless of the kernel's own tick rate. */
const MS_PER_TICK = 10;
const USER_TIME = 11;

/** A sample of this computer's CPU time. */
export interface ProcessorTimes {
  readonly atMs: number;
  /** The CPU time of all processes so far. */
  readonly allMs: number;
  /** The CPU time of this run's processes so far. */
  readonly ownMs: number;
}

/**
 * Takes a sample of CPU time. `ownMs` is the CPU time of those processes of this run that have exited, or that report
 * their time themselves.
 */
export async function readProcessors(pids: readonly number[], ownMs: number): Promise<ProcessorTimes> {
  const used = await Promise.all(pids.map(usedBy));
  const { user, system } = process.cpuUsage();
  return {
    atMs: performance.now(),
    allMs: cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0),
    ownMs: used.reduce((sum, ms) => sum + ms, ownMs + (user + system) / 1000),
  };
}

/** The share of all CPU time that other programs used between two samples. */
export function shareOfOthers(
  begin: ProcessorTimes,
  end: ProcessorTimes,
  processors = cpus().length,
): number {
  const others = end.allMs - begin.allMs - (end.ownMs - begin.ownMs);
  return Math.min(1, Math.max(0, others / ((end.atMs - begin.atMs) * processors)));
}

/** The CPU time of a process in milliseconds; 0 without `/proc`. */
async function usedBy(pid: number): Promise<number> {
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  // The name of the program, in brackets, may have spaces.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[USER_TIME] ?? 0) + Number(fields[USER_TIME + 1] ?? 0);
  return ticks * MS_PER_TICK;
}
