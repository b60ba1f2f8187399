import { KvWorkload } from './kv-workload.ts';
import { RegisterWorkload } from './register-workload.ts';
import type { StoreGenerator, StoreGeneratorOptions } from './store-generator.ts';
import type { SingleKeyWorkloadName } from '../workload.ts';

export function makeStoreGenerator(
  name: SingleKeyWorkloadName,
  options: StoreGeneratorOptions,
): StoreGenerator {
  return name === 'kv' ? new KvWorkload(options) : new RegisterWorkload(options);
}
