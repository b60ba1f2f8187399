import { fileURLToPath } from 'node:url';

import { messageOf } from '../../errors.ts';
import { WorkerProcess } from '../../sim/pool/worker-process.ts';
import type { HostileAnswer, HostileJob } from './job.ts';

const WORKER = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url),
);
/** Beyond its time, a crowd may wait for its last answers; each waits for ten seconds at most. */
const LAST_ANSWERS_MS = 20_000;

/**
 * Lets the clients of one kind loose, in a process of their own. All of its connections end with it, as they do when a program
 * crashes. Whatever goes wrong is an answer too.
 */
export async function spawnClients(job: HostileJob, signal: AbortSignal): Promise<HostileAnswer> {
  // A signal that was given before is not heard any more.
  if (signal.aborted) return { error: 'it was interrupted' };
  const worker = new WorkerProcess<HostileJob, HostileAnswer>(WORKER, undefined, true);
  const end = (): void => worker.end('was no longer needed');
  signal.addEventListener('abort', end, { once: true });
  try {
    return await worker.do(job, job.forMs + LAST_ANSWERS_MS);
  } catch (error) {
    return { error: messageOf(error) };
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
}
