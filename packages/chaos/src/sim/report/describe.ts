import { formatDuration } from '../../util/temporal.ts';
import type { Fault, FeatureEvent, Features, Plan } from '../plan.ts';

/** Summarizes a plan in one line. */
export function describeWorld({ size, spares, clients, durationMs, faults, features }: Plan): string {
  const spare = spares === 0 ? '' : ` and ${spares} to be added`;
  const hurt = faults.length === 0 ? 'no faults' : count(faults.length, 'fault');
  const load = features === undefined ? count(clients, 'client') : describeFeatures(features);
  return `${count(size, 'node')}${spare}, ${load}, ${formatDuration(durationMs)}, ${hurt}`;
}

function describeFeatures({ nativeClients, etcdClients, endpoints, hasAccessControl }: Features): string {
  return [
    count(nativeClients, 'native client'),
    count(etcdClients, 'etcd client'),
    ...{ all: [], one: ['watchers with one endpoint'], balancer: ['a balancer'] }[endpoints],
    ...(hasAccessControl ? ['access control'] : []),
  ].join(', ');
}

/** The faults and events of a plan; with events, in the order of their times. */
export function scheduleOf({ faults, features }: Plan): readonly (Fault | FeatureEvent)[] {
  return features === undefined ? faults : [...faults, ...features.events].sort((a, b) => a.atMs - b.atMs);
}

/** One fault or event, in one line. */
export function describeFault({ type, atMs, ...details }: Fault | FeatureEvent): string {
  const words = Object.entries(details).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return `${(atMs / 1000).toFixed(3).padStart(8)} s  ${type} ${words.join(', ')}`;
}

/** `1 node`, `3 nodes`. */
export function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}
