import type { Fault } from '../plan.ts';

/**
 * Faults that can be injected in the middle of a node's call: they change only its environment, or kill it.
 */
export const INSTANT: ReadonlySet<Fault['type']> = new Set([
  'partition',
  'crash',
  'pause',
  'clock-rate',
  'clock-jump',
  'slow-disk',
  'disk-full',
  'sync-failure',
  'bit-rot',
  'torn-write',
  'misdirected-write',
]);
