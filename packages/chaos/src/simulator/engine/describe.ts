import { formatDuration } from '../../util/temporal.ts';
import type { ClusterPlan } from './plan.ts';

/** Summarizes a plan in one line. `load` describes its clients. */
export function describeCluster(
  { size, spares, clients, durationMs, faults, site }: ClusterPlan,
  load = count(clients, 'client'),
): string {
  const spare = spares === 0 ? '' : ` and ${count(spares, 'spare')}`;
  const hurt = faults.length === 0 ? 'no faults' : count(faults.length, 'fault');
  const place =
    site === undefined ? '' : `, round trips of ${site.roundTripMs} ms, syncs of ${site.syncMs} ms`;
  return `${count(size, 'node')}${spare}, ${load}, ${formatDuration(durationMs)}, ${hurt}${place}`;
}

/** One fault or event, in one line. */
export function describeFault({
  type,
  atMs,
  ...details
}: {
  readonly type: string;
  readonly atMs: number;
}): string {
  const words = Object.entries(details).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return `${(atMs / 1000).toFixed(3).padStart(8)} s  ${type} ${words.join(', ')}`;
}

/** `1 node`, `3 nodes`. */
export function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}
