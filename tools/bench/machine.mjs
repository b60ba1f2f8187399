import fs from 'node:fs';
import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import { join } from 'node:path';

import { median, MIB, p99, round } from '@seaworthy/test-support';

const SYNCS = 300;
const SYNC_BYTES = 4096;
const WARM_UP = 20;
/** statfs(2) */
const TMPFS = 0x01021994;
const RAMFS = 0x858458f6;

/**
 * Describes the machine, and measures how long a 4 KiB write to a preallocated file takes to become durable on the disk
 * of `directory`.
 */
export function describeMachine(directory) {
  const { type } = fs.statfsSync(directory);
  if (type === TMPFS || type === RAMFS)
    throw new Error(`${directory} is in memory, where a sync costs nothing; --dir DIRECTORY on a disk`);
  return {
    cpu: cpus()[0]?.model,
    cores: availableParallelism(),
    memoryGib: round(totalmem() / 2 ** 30),
    kernel: release(),
    node: process.version,
    loadBefore: round(loadavg()[0]),
    fdatasyncMs: measureSync(directory),
  };
}

export function machineLine({ cpu, cores, memoryGib, kernel, node, loadBefore, fdatasyncMs }) {
  return (
    `${cores} × ${cpu}, ${memoryGib} GiB, Linux ${kernel}, Node ${node}; load ${loadBefore} before; ` +
    `4 KiB on the disk in ${fdatasyncMs.p50} ms (p99 ${fdatasyncMs.p99} ms)`
  );
}

function measureSync(directory) {
  const path = join(directory, 'sync');
  const fd = fs.openSync(path, 'wx');
  try {
    fs.writeSync(fd, Buffer.alloc(MIB));
    fs.fsyncSync(fd);
    const bytes = Buffer.alloc(SYNC_BYTES, 1);
    const times = Array.from({ length: SYNCS }, (_, at) => {
      const begin = performance.now();
      fs.writeSync(fd, bytes, 0, SYNC_BYTES, (at * SYNC_BYTES) % MIB);
      fs.fdatasyncSync(fd);
      return performance.now() - begin;
    }).slice(WARM_UP);
    return { p50: round(median(times)), p99: round(p99(times)) };
  } finally {
    fs.closeSync(fd);
    fs.unlinkSync(path);
  }
}
