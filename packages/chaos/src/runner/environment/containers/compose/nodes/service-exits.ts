import { poll } from '../../../../../util/retry.ts';
import { ContainerExits } from '../../../process/exits/container-exits.ts';
import { ExitReporter } from '../../../process/exits/exit-reporter.ts';
import type { Outages } from '../../../process/exits/outages.ts';
import { containerState } from '../../container-state.ts';
import { docker } from '../../docker/docker-cli.ts';
import type { ServiceContainer } from '../model/compose-model.ts';

const POLL_MS = 3000;

/**
 * Reports the exits of the services that are not nodes, from their first start on. If such a service failed to start
 * during an outage, it is restarted as soon as the outage ends, without the engine's back-off, just as a node is.
 * Returns a function that ends the watch and reports the last exits.
 */
export function watchServiceExits(
  services: readonly ServiceContainer[],
  reporter: ExitReporter,
  outages: Outages,
): () => Promise<void> {
  const ofOthers = new ExitReporter();
  if (reporter.isWatched) ofOthers.watch((exit) => reporter.report({ ...exit, isOfOtherService: true }));
  const watches = services.map((each) => ({
    ...each,
    exits: new ContainerExits(each.service, each.id, ofOthers),
  }));
  const over = new AbortController();
  const follow = async ({ service, id, exits }: (typeof watches)[number]): Promise<void> => {
    const state = await containerState(id);
    await exits.update(state);
    const isDue = state.isRestarting && outages.hasEndedSince(service, Date.parse(state.startedAt));
    if (!isDue || over.signal.aborted) return;
    await docker(['kill', id]);
    await exits.update(undefined, true);
    await exits.begin();
    await docker(['start', id]);
  };
  const update = async (): Promise<undefined> => {
    for (const watch of watches) await follow(watch).catch(() => undefined);
  };
  // Polling is needed because the engine counts all restarts, but keeps their exit codes only for a while.
  const polling = poll(update, { timeoutMs: Infinity, intervalMs: POLL_MS, signal: over.signal, ref: false });
  return async () => {
    over.abort();
    await polling;
    await update();
  };
}
