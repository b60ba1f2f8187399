import type { Site } from '../plan.ts';

interface Numbered {
  readonly number: number;
}

/**
 * The delay that the site adds to a message between two nodes. A client counts as the node that it was placed beside.
 * Messages of other processes get no extra delay.
 */
export function oneWayDelayMs(site: Site | undefined, from?: Numbered, to?: Numbered): number {
  if (site === undefined || from === undefined || to === undefined) return 0;
  return from.number % site.regions === to.number % site.regions ? 0 : site.roundTripMs / 2;
}

/** The time of one sync. `draw` is a random fraction, and `factor` is above 1 during a `slow-disk` fault. */
export function syncDelayMs(site: Site | undefined, draw: number, factor: number): number {
  const localMs = 0.2 + draw;
  if (site === undefined) return localMs * factor;
  // A `slow-disk` fault adds the same time on every site. If it multiplied the time of an already slow sync, that sync
  // would continue long after the fault was healed.
  return site.syncMs * (0.75 + draw / 4) + localMs * Math.max(0, factor - 1);
}
