import type { HistoryTally } from '../verdict/history-tally.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { poll } from '../../util/retry.ts';

const POLL_MS = 250;
/** After a late recovery the clients go on for this long, so that they see what the faults have left. */
const AFTER_RECOVERY_MS = 1000;

/** Lets the clients go on until the system takes writes and serves reads again, their `work` ends, or `withinMs` are over. */
export async function awaitWrites(
  tally: HistoryTally,
  work: Promise<void>,
  withinMs: number,
  signal: AbortSignal,
): Promise<void> {
  if (tally.isRecovered()) return;
  const clients = { haveEnded: false };
  void Promise.allSettled([work]).then(() => (clients.haveEnded = true));
  await poll(() => clients.haveEnded || tally.isRecovered(), {
    timeoutMs: withinMs,
    intervalMs: POLL_MS,
    signal,
  });
  if (!clients.haveEnded && tally.isRecovered()) await pauseFor(AFTER_RECOVERY_MS, signal);
}
