// This module is preloaded into each process of the leak test, with `--expose-gc`. It reports the resources that the
// process retains to the parent.
import { existsSync, readdirSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics, writeHeapSnapshot } from 'node:v8';

/** The resources that a process retains after a full garbage collection. */
export interface Usage {
  /** Bytes of objects. */
  readonly heap: number;
  /** The bytes of buffers. They exclude the store's mapped pages, which `Cluster` checks separately. */
  readonly buffers: number;
  readonly timers: number;
  /** Sockets and open files. */
  readonly descriptors: number;
}

export interface ProbeOrder {
  /** Where to write a heap snapshot. */
  readonly snapshot?: string | undefined;
}

/** These heap spaces hold compiled code, which keeps growing as long as V8 finds something to optimize. */
const CODE_SPACES = /code|trusted/;
const DESCRIPTORS = '/dev/fd';

process.on('message', ({ probe }: { probe?: ProbeOrder }) => {
  if (probe !== undefined) void measure(probe).then((usage) => process.send?.({ probe: usage }));
});
// Exit when the parent is gone, because a parent that was killed cannot stop its children.
process.on('disconnect', () => process.exit(1));
// V8 builds a table of a script's lines for the first stack trace through that script, which takes over a megabyte for
// the server's bundle. The server listens for signals as it starts, so this builds the table before any measurement.
process.on('newListener', () => void new Error('a stack trace').stack);
// V8 discards that table when the server saves its compile cache, and a later stack trace would build it again.
process.env['NODE_DISABLE_COMPILE_CACHE'] = '1';

async function measure({ snapshot }: ProbeOrder): Promise<Usage> {
  // Collect twice. V8 frees buffers on another thread, and the second collection waits for that to finish.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    // An ordinary collection leaves V8's own caches in place. They shrink over time, which would hide a leak.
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
