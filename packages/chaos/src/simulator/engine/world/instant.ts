import type { Fault } from '../plan.ts';

/**
 * The faults that can be injected while a node's code is running. They only change the node's environment, or kill the
 * node.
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
