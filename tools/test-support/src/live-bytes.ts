import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The memory of this process's objects and buffers after a full collection. */
export async function liveBytes(): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  // Collect twice. V8 frees buffers on another thread, and the second collection waits for that to finish.
  for (let round = 0; round < 2; round++) {
    await new Promise(setImmediate);
    collect();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/**
 * Uses up the current slab of Node's buffer pool, as other requests would. After that, only the existing views of the
 * slab keep it alive.
 */
export function useUpSlab(): void {
  for (let count = 0; count < 4; count++) Buffer.allocUnsafe(Buffer.poolSize / 4);
}
