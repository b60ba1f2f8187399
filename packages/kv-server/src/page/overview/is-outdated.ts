import { lostSince, moment } from '../state.ts';

/** A shorter loss of the feed is not reported: the server may only be slow. */
const LOST_MS = 2_000;

/** Whether the page shows the present, but has had no news of it. */
export function isOutdated(): boolean {
  return moment.value === null && lostSince.value !== null && Date.now() - lostSince.value > LOST_MS;
}
