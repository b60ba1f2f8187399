import { posix } from 'node:path';

import { ChaosError } from '../../../../errors.ts';
import { LOCAL_SHELL, runIn, type Shell } from '../../shell.ts';

/** A control group in the hierarchy that has the `cpu` controller. */
export interface Cgroup {
  readonly version: 1 | 2;
  /** Where the hierarchy is mounted. */
  readonly root: string;
  readonly path: string;
}

/** The counters of a cgroup's CPU quota. */
export interface CpuThrottling {
  /** The periods in which its processes wanted to run. */
  readonly periods: number;
  /** The periods in which they used up their quota. */
  readonly throttledPeriods: number;
  readonly throttledMs: number;
}

/** The cgroup of a process. Throws `fault_unsupported` if the machine has none for the processor. */
export async function cgroupOf(machine: Shell, pid: number | 'self'): Promise<Cgroup> {
  if (machine === LOCAL_SHELL && process.platform !== 'linux')
    throw new ChaosError('fault_unsupported', 'only Linux has cgroups; use --ssh with Linux machines');
  const text = await runIn(machine, ['cat', `/proc/${pid}/cgroup`, '/proc/self/mountinfo']);
  const inRoot = (version: 1 | 2, member: RegExp, type: RegExp): Cgroup | undefined => {
    const path = member.exec(text)?.[1];
    const mount = text.split('\n').find((line) => type.test(line));
    if (path === undefined || mount === undefined) return undefined;
    // In a container, only a part of the hierarchy is mounted.
    const [mounted = '/', root = ''] = mount.split(' ').slice(3);
    const below = posix.relative(mounted, path);
    return below.startsWith('..') ? undefined : { version, root, path: posix.join(root, below) };
  };
  const found =
    inRoot(1, /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m, / - cgroup \S+ \S*,cpu(,|$)/) ??
    inRoot(2, /^0::(.*)$/m, / - cgroup2 /);
  if (found === undefined) throw new ChaosError('fault_unsupported', 'no cgroup file system is mounted');
  return found;
}

export async function readThrottling(machine: Shell, path: string): Promise<CpuThrottling> {
  const text = await runIn(machine, ['cat', `${path}/cpu.stat`]);
  const field = (name: string): number => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
  return {
    periods: field('nr_periods'),
    throttledPeriods: field('nr_throttled'),
    // Version 1 counts nanoseconds.
    throttledMs: Math.round(field('throttled_usec') / 1e3 + field('throttled_time') / 1e6),
  };
}

/**
 * The quota and period for a share of the processor. The kernel accepts no quota below 1 ms and no period above 1 s, so
 * a small share needs a long period.
 */
export function quotaFor(share: number): { readonly quotaUs: number; readonly periodUs: number } {
  const periodUs = Math.round(Math.min(1e6, Math.max(1e5, 1000 / share)));
  return { quotaUs: Math.max(1000, Math.round(share * periodUs)), periodUs };
}
