import type { OrderedKeysWorkloadName, SingleKeyWorkloadName } from './workload.ts';
import { workloads, type BuiltInWorkloadName } from './workloads.ts';

/** With `client`, the name `lock` refers to the built-in workload. With `makeClient`, it refers to `fenced-lock`. */
export type WorkloadName = BuiltInWorkloadName | OrderedKeysWorkloadName | 'fenced-lock';

/** The workloads that can run beside the main one. */
export type ExtraWorkloadName = OrderedKeysWorkloadName | 'fenced-lock' | 'list-append';

export const SINGLE_KEY_WORKLOAD_NAMES: readonly SingleKeyWorkloadName[] = ['kv', 'register'];
export const ORDERED_KEYS_WORKLOAD_NAMES: readonly OrderedKeysWorkloadName[] = [
  'txn',
  'watch',
  'lease',
  'lock',
];
export const EXTRA_WORKLOAD_NAMES: readonly ExtraWorkloadName[] = [
  ...ORDERED_KEYS_WORKLOAD_NAMES,
  'fenced-lock',
  'list-append',
];
export const WORKLOAD_NAMES: readonly WorkloadName[] = [
  ...new Set<WorkloadName>([
    ...SINGLE_KEY_WORKLOAD_NAMES,
    ...ORDERED_KEYS_WORKLOAD_NAMES,
    ...(Object.keys(workloads) as BuiltInWorkloadName[]),
    'fenced-lock',
  ]),
];

/** The built-in workloads that take an isolation level. */
export function isolationWorkloadNames(): string[] {
  return namesAccepting({ isolation: 'serializable' });
}

/** The built-in workloads that take the option `consistency`. */
export function consistencyWorkloadNames(): string[] {
  return namesAccepting({ consistency: 'eventual' });
}

/**
 * Finds the workloads that accept these options by trying each workload. A workload refuses options that it does not
 * know, so no separate list is needed.
 */
function namesAccepting(options: object): string[] {
  return Object.entries(workloads).flatMap(([name, make]) => {
    try {
      (make as (given: object) => unknown)(options);
      return [name];
    } catch {
      return [];
    }
  });
}

export function isOrderedKeysName(name: unknown): boolean {
  return name === 'fenced-lock' || ORDERED_KEYS_WORKLOAD_NAMES.some((each) => each === name);
}
