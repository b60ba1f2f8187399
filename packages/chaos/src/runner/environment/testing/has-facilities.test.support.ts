// The features that this computer supports, detected without using the code under test.
import { spawnSync } from 'node:child_process';

const succeeds = (script: string): boolean => spawnSync('sh', ['-c', script]).status === 0;

export const HAS_FAKETIME: boolean = succeeds('ls /usr/lib/*/faketime/libfaketime.so.1');
export const HAS_TIME_NAMESPACES: boolean = succeeds(
  'unshare --time --fork true || unshare -Ur --time --fork true',
);
export const HAS_CPU_QUOTAS: boolean = succeeds(
  'cd /sys/fs/cgroup; [ -w cpu/cpu.cfs_quota_us ] || { [ -w cgroup.procs ] && grep -qw cpu cgroup.subtree_control; }',
);
