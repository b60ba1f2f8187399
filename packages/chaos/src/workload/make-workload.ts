import { KvWorkload } from './kv-workload.ts';
import { RegisterWorkload } from './register-workload.ts';
import type { StoreGenerator, StoreGeneratorOptions } from './store-generator.ts';
import type { KeysWorkloadName, KeyWorkloadName, WorkloadName } from './workload.ts';

export const KEY_WORKLOAD_NAMES: readonly KeyWorkloadName[] = ['kv', 'register'];
export const KEYS_WORKLOAD_NAMES: readonly KeysWorkloadName[] = ['txn', 'watch', 'lease', 'lock'];
export const WORKLOAD_NAMES: readonly WorkloadName[] = [
  ...KEY_WORKLOAD_NAMES,
  ...KEYS_WORKLOAD_NAMES,
  ...(['set', 'queue', 'counter', 'log', 'bank', 'unique-ids'] as const),
];

export function makeWorkload(name: KeyWorkloadName, options: StoreGeneratorOptions): StoreGenerator {
  switch (name) {
    case 'kv':
      return new KvWorkload(options);
    case 'register':
      return new RegisterWorkload(options);
  }
}
