import { poll } from '../../../../util/retry.ts';
import { ContainerExits } from '../../process/exits/container-exits.ts';
import { ExitReporter } from '../../process/exits/exit-reporter.ts';
import type { ServiceContainer } from './compose-model.ts';

const POLL_MS = 3000;

/** Reports the exits of services that are no nodes, from their first start on. Returns the function that reports the last ones. */
export function watchServiceExits(
  services: readonly ServiceContainer[],
  reporter: ExitReporter,
): () => Promise<void> {
  const ofOthers = new ExitReporter();
  if (reporter.isWatched) ofOthers.watch((exit) => reporter.report({ ...exit, isOfOtherService: true }));
  const watches = services.map(({ service, id }) => new ContainerExits(service, id, ofOthers));
  const over = new AbortController();
  const update = async (): Promise<undefined> => {
    for (const watch of watches) await watch.update().catch(() => undefined);
  };
  // The engine counts all restarts, but keeps their exit codes only for a while.
  const polling = poll(update, { timeoutMs: Infinity, intervalMs: POLL_MS, signal: over.signal });
  return async () => {
    over.abort();
    await polling;
    await update();
  };
}
