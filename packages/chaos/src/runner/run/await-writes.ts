import type { HistoryTally } from '../verdict/history-tally.ts';
import { pauseFor } from '../../util/pause-for.ts';

const POLL_MS = 250;
/** After a late recovery the clients go on for this long, so that they see what the faults have left. */
const AFTER_RECOVERY_MS = 1000;

/** Lets the clients go on until the system takes writes again, their `work` ends, or `withinMs` are over. */
export async function awaitWrites(
  tally: HistoryTally,
  work: Promise<void>,
  withinMs: number,
  signal: AbortSignal,
): Promise<void> {
  const isRecovered = (): boolean => tally.liveness.isRecovered(tally.writers());
  if (isRecovered()) return;
  const end = performance.now() + withinMs;
  const clients = { haveEnded: false };
  void Promise.allSettled([work]).then(() => (clients.haveEnded = true));
  while (!signal.aborted && !clients.haveEnded && performance.now() < end) {
    if (isRecovered()) return await pauseFor(AFTER_RECOVERY_MS, signal);
    await pauseFor(POLL_MS, signal);
  }
}
