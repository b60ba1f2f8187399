import { KvWorkload } from './kv-workload.ts';
import { RegisterWorkload } from './register-workload.ts';
import type { StoreGenerator, StoreGeneratorOptions } from './store-generator.ts';
import type { KeyWorkloadName } from '../workload.ts';

export function makeStoreGenerator(name: KeyWorkloadName, options: StoreGeneratorOptions): StoreGenerator {
  return name === 'kv' ? new KvWorkload(options) : new RegisterWorkload(options);
}
