import { existsSync } from 'node:fs';

/** Whether this machine can give nodes disks of their own. */
export const HAS_DISKS: boolean =
  process.getuid?.() === 0 && existsSync('/dev/loop-control') && existsSync('/sbin/mkfs.ext4');
