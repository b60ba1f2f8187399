import { Worker } from 'node:worker_threads';

const STALLED_MS = 15_000;
const MESSAGE = `simulate() has been blocked for ${STALLED_MS / 1_000} s. The workload or the state machine is probably in an endless loop; every loop of a workload must await sleep() or a call of a replica.\n`;

/**
 * The watchdog thread's program. It sleeps while the count is even. It writes directly to the file descriptor, because
 * a worker's `stderr` passes through the thread that is blocked.
 */
const PROGRAM = `
  const { count, stalledMs, message } = require('node:worker_threads').workerData;
  for (;;) {
    const seen = Atomics.load(count, 0);
    if (Atomics.wait(count, 0, seen, seen % 2 === 0 ? Infinity : stalledMs) !== 'timed-out') continue;
    if (Atomics.load(count, 0) !== seen) continue;
    require('node:fs').writeSync(2, message);
    Atomics.wait(count, 0, seen);
  }
`;

/** A shared counter, which is odd while a simulation is using this thread. */
let count: Int32Array | null = null;

/**
 * Tells the watchdog that a simulation has started or stopped using this thread. A loop that never yields also keeps
 * the test's timeout from firing, so only another thread can explain why the test hangs.
 */
export function toggleWatchdog(): void {
  count ??= start();
  Atomics.add(count, 0, 1);
  Atomics.notify(count, 0);
}

/**
 * Tells the watchdog that the simulation is making progress, however slowly. This does not wake the watchdog, which
 * checks the count when its deadline passes.
 */
export function noteProgress(): void {
  if (count !== null) Atomics.add(count, 0, 2);
}

function start(): Int32Array {
  const shared = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { count: shared, stalledMs: STALLED_MS, message: MESSAGE };
  // The watchdog is optional: without it, a simulation only lacks this message.
  new Worker(PROGRAM, { eval: true, execArgv: [], workerData }).on('error', () => undefined).unref();
  return shared;
}
