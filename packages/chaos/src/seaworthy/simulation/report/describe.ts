import { count, describeCluster } from '../../../simulator/engine/describe.ts';
import type { Fault } from '../../../simulator/engine/plan.ts';
import type { FeatureEvent, Features, Plan, SlowClients } from '../plan.ts';

/** Summarizes a plan in one line. */
export function describeWorld(plan: Plan): string {
  if (plan.slowClients !== undefined) return describeCluster(plan, describeSlowClients(plan.slowClients));
  if (plan.accessLoad !== undefined)
    return describeCluster(plan, `${count(plan.clients, 'client')} with access control and low limits`);
  return describeCluster(plan, plan.features && describeFeatures(plan.features));
}

function describeSlowClients(settings: SlowClients): string {
  const { bitsPerSecond, roundTripMs, parallelCalls, valueBytes, waiters, cuts } = settings;
  return [
    `clients at ${bitsPerSecond / 1e6} Mbit/s and ${roundTripMs} ms`,
    `${count(parallelCalls, 'call')} of up to ${valueBytes} bytes`,
    count(waiters, 'waiter'),
    count(cuts.length, 'cut'),
  ].join(', ');
}

function describeFeatures({ nativeClients, etcdClients, endpoints, hasAccessControl }: Features): string {
  return [
    count(nativeClients, 'native client'),
    count(etcdClients, 'etcd client'),
    ...{ all: [], one: ['watchers with one endpoint'], balancer: ['a balancer'] }[endpoints],
    ...(hasAccessControl ? ['access control'] : []),
  ].join(', ');
}

/** The faults and events of a plan. If the plan has events, the list is sorted by time. */
export function scheduleOf({ faults, features, accessLoad }: Plan): readonly (Fault | FeatureEvent)[] {
  const events = (features ?? accessLoad)?.events;
  return events === undefined ? faults : [...faults, ...events].sort((a, b) => a.atMs - b.atMs);
}
