// Preloaded into each process of the leak test, with `--expose-gc`. It tells the parent what the process keeps.
import { existsSync, readdirSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics, writeHeapSnapshot } from 'node:v8';

/** What a process keeps after a full collection. */
export interface Usage {
  /** Bytes of objects. */
  readonly heap: number;
  /** Bytes of buffers. The store's mapped pages are not among them, so `Cluster` checks those. */
  readonly buffers: number;
  readonly timers: number;
  /** Sockets and open files. */
  readonly descriptors: number;
}

export interface ProbeOrder {
  /** Where to write a heap snapshot. */
  readonly snapshot?: string | undefined;
}

/** These hold what V8 has compiled, which grows for as long as it finds something to optimize. */
const CODE_SPACES = /code|trusted/;
const DESCRIPTORS = '/dev/fd';

process.on('message', ({ probe }: { probe?: ProbeOrder }) => {
  if (probe !== undefined) void measure(probe).then((usage) => process.send?.({ probe: usage }));
});
// A parent that was killed cannot end its children.
process.on('disconnect', () => process.exit(1));

async function measure({ snapshot }: ProbeOrder): Promise<Usage> {
  // V8 frees buffers on another thread, which the next collection waits for.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    // An ordinary collection leaves V8's own caches, which shrink with time and would hide a leak.
    (gc as (options: object) => void)({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  }
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !CODE_SPACES.test(space_name));
  const heap = spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  const timers = process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
  const descriptors = existsSync(DESCRIPTORS) ? readdirSync(DESCRIPTORS).length : 0;
  const usage = { heap, buffers: process.memoryUsage().arrayBuffers, timers, descriptors };
  if (snapshot !== undefined) writeHeapSnapshot(snapshot);
  return usage;
}
