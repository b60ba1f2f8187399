import { fileURLToPath } from 'node:url';

import { messageOf } from '../../errors.ts';
import { WorkerProcess } from '../simulation/pool/worker-process.ts';
import type { HostileAnswer, HostileJob } from './job.ts';

const WORKER = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url),
);
/**
 * The extra time allowed after the clients' step has ended. They may still wait up to ten seconds for each pending
 * response.
 */
const LAST_ANSWERS_MS = 20_000;

/**
 * Runs the clients of one kind in a separate process. All connections end with that process, as when a
 * program crashes. Failures are returned, not thrown.
 */
export async function spawnClients(job: HostileJob, signal: AbortSignal): Promise<HostileAnswer> {
  // An already aborted signal fires no event.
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
