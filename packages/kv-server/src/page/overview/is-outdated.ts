import { lostForMs } from '../frame/notices.ts';
import { moment } from '../state.ts';

/** Whether the page is showing the present, but has received no recent data. */
export function isOutdated(): boolean {
  return moment.value === null && lostForMs() !== null;
}
