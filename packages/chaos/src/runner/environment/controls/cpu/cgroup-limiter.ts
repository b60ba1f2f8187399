import { randomUUID } from 'node:crypto';

import { ChaosError } from '../../../../errors.ts';
import { holdChange } from '../../process/cleanup/hold-change.ts';
import { runIn, type NodeHost } from '../../shell.ts';
import { cgroupOf, quotaFor, type Cgroup } from './cgroup.ts';
import { firstPid, type CpuLimiter } from './node-cpus.ts';

/**
 * Prints the nearest cgroup, from `$1` up to `$2`, below which this user can create a cgroup with a quota. In cgroup
 * version 2, that is a cgroup which delegates the controller, and so has no processes of its own.
 */
const FIND_PARENT = `at=$1
until [ -w "$at/cgroup.procs" ] && { [ -e "$at/cpu.cfs_quota_us" ] || grep -qsw cpu "$at/cgroup.subtree_control"; }; do
  [ "$at" = "$2" ] && exit
  at=\${at%/*}
done
printf %s "$at"`;

const UNDO = `[ -d "$1" ] || exit 0
for attempt in $(seq 100); do
  for pid in $(cat "$1/cgroup.procs"); do echo "$pid" >"$2/cgroup.procs"; done 2>/dev/null
  rmdir "$1" 2>/dev/null && exit
  sleep 0.1
done
rmdir "$1"`;

/** A process may have ended since it was listed. */
const MOVE = `group=$1; shift 4
for pid; do echo "$pid" >"$group/cgroup.procs" || [ ! -e "/proc/$pid" ]; done`;

const SET_QUOTA = {
  1: 'echo "$4" >"$1/cpu.cfs_period_us"; echo "$3" >"$1/cpu.cfs_quota_us"',
  2: 'echo "$3 $4" >"$1/cpu.max"',
};

/** Moves the processes of a node into a cgroup of their own, for as long as the limit lasts. */
export const cgroupLimiter: CpuLimiter = {
  check: async (host) => {
    // A node that has not started yet will inherit the cgroup of its machine's shell.
    const [pid = 'self'] = await host.pids();
    await parentOf(host, await cgroupOf(host.machine, pid));
  },
  limit: async (host, share) => {
    const home = await cgroupOf(host.machine, await firstPid(host));
    const path = `${await parentOf(host, home)}/seaworthy-${randomUUID()}`;
    const { quotaUs, periodUs } = quotaFor(share);
    const release = await holdChange(host.machine, {
      apply: `mkdir "$1"\n${SET_QUOTA[home.version]}\n${MOVE}`,
      undo: UNDO,
      args: [path, home.path, quotaUs, periodUs, ...(await host.pids())].map(String),
    });
    return { path, share: quotaUs / periodUs, release };
  },
};

async function parentOf({ machine }: NodeHost, { path, root }: Cgroup): Promise<string> {
  const parent = await runIn(machine, ['sh', '-c', FIND_PARENT, 'sh', path, root]);
  if (parent !== '') return parent;
  throw new ChaosError(
    'fault_unsupported',
    `no cgroup with a CPU quota can be made in ${root}: that needs root, or a cgroup with the cpu controller that is delegated to this user`,
  );
}
