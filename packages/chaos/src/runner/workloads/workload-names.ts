import type { KeysWorkloadName, KeyWorkloadName, WorkloadName } from './workload.ts';
import { workloads } from './workloads.ts';

export const KEY_WORKLOAD_NAMES: readonly KeyWorkloadName[] = ['kv', 'register'];
export const KEYS_WORKLOAD_NAMES: readonly KeysWorkloadName[] = ['txn', 'watch', 'lease', 'lock'];
export const WORKLOAD_NAMES: readonly WorkloadName[] = [
  ...new Set([...KEY_WORKLOAD_NAMES, ...KEYS_WORKLOAD_NAMES, ...(Object.keys(workloads) as WorkloadName[])]),
];
/** The workloads that take an isolation level. */
export const ISOLATION_WORKLOAD_NAMES: readonly string[] = ['list-append', 'rw-register', 'bank'];
