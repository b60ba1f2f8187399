import { lostForMs } from '../frame/notices.ts';
import { moment } from '../state.ts';

/** Whether the page shows the present, but has had no news of it. */
export function isOutdated(): boolean {
  return moment.value === null && lostForMs() !== null;
}
