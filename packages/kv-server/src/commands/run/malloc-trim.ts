// Buffers and the state of TLS come from `malloc`. glibc shrinks its heap only from the top, so one surviving allocation
// keeps all the free memory below it resident. After thousands of TLS connections have closed, that is hundreds of
// megabytes, which count against the memory limit and which no garbage collection frees.
import type { Clock } from '@seaworthy/core';

const MIN_INTERVAL_MS = 1_000;
/** Trimming blocks the process for longer the more fragmented its heap is. It may take this share of the time. */
const TIME_SHARE = 1 / 50;
/** A trim also seems slow if the machine was paused meanwhile, which must not stop trimming for minutes. */
const MAX_INTERVAL_MS = 10_000;

/** Returns a function that may be called at any rate, and that calls `trim` when it is due. */
export function pacedTrim(clock: Pick<Clock, 'monotonicNow'>, trim: () => void): () => void {
  let dueAt = -Infinity;
  return () => {
    const began = clock.monotonicNow();
    if (began < dueAt) return;
    trim();
    const ended = clock.monotonicNow();
    dueAt = ended + Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, (ended - began) / TIME_SHARE));
  };
}

let trimmer: (() => void) | undefined;

/**
 * Returns the free pages of glibc's heap to the kernel, and does nothing with another C library. It needs `node:ffi`,
 * which is why the server requires Node.js 26.9.
 */
export function trimMalloc(): void {
  (trimmer ??= loadTrimmer())();
}

function loadTrimmer(): () => void {
  // Loading `node:ffi` prints a warning that is not JSON, and about which an operator can do nothing.
  // oxlint-disable-next-line typescript/unbound-method -- It is put back where it was.
  const emitWarning = process.emitWarning;
  process.emitWarning = () => undefined;
  try {
    const { functions } = process
      .getBuiltinModule('node:ffi')
      .dlopen('libc.so.6', { malloc_trim: { arguments: ['u64'], return: 'i32' } });
    return () => void functions.malloc_trim(0n);
  } catch {
    return () => undefined;
  } finally {
    process.emitWarning = emitWarning;
  }
}
