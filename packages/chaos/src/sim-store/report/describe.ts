import { count, describeCluster } from '../../sim/describe.ts';
import type { Fault } from '../../sim/plan.ts';
import type { FeatureEvent, Features, Plan } from '../plan.ts';

/** Summarizes a plan in one line. */
export function describeWorld(plan: Plan): string {
  return describeCluster(plan, plan.features && describeFeatures(plan.features));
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
