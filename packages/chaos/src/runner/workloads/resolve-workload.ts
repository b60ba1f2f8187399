import type { TransactionModel } from '@seaworthy/porcupine';
import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../../errors.ts';
import type { Json } from '../history/operation.ts';
import { markBuiltIn } from './built-in.ts';
import { MAELSTROM_WORKLOADS, type MaelstromWorkloadName } from './maelstrom/index.ts';
import { isOrderedKeysName, ORDERED_KEYS_WORKLOAD_NAMES, type WorkloadName } from './workload-names.ts';
import { defineWorkload, type Workload, type WorkloadDefinition } from './workload.ts';
import { workloads, type BuiltInWorkloadName } from './workloads.ts';

/** The built-in workload of that name, if there is one. */
export function builtInWorkload(
  name: string,
  options?: Readonly<Record<string, Json>>,
): Workload | undefined {
  if (Object.hasOwn(MAELSTROM_WORKLOADS, name))
    return markBuiltIn(MAELSTROM_WORKLOADS[name as MaelstromWorkloadName](options));
  return Object.hasOwn(workloads, name) ? workloads[name as BuiltInWorkloadName](options) : undefined;
}

/** The model of `list-append` and `rw-register`, whose operations a `TestClient` can perform too. */
export function transactionModelOf({
  name,
  storeModel,
}: Pick<Workload, 'name' | 'storeModel'>): TransactionModel | undefined {
  return storeModel === undefined ? TRANSACTION_MODELS.find((model) => model === name) : undefined;
}

/**
 * The workload object of an experiment. Undefined for a workload of ordered keys, which needs a `TestClient`. Throws
 * `bad_arguments` if the experiment's kind of client cannot perform the workload.
 */
export function resolveWorkload(experiment: {
  readonly workload: WorkloadName | WorkloadDefinition;
  readonly client?: unknown;
}): Workload | undefined {
  const { workload: given, client } = experiment;
  if (client === undefined && isOrderedKeysName(given)) return undefined;
  const workload = typeof given === 'string' ? builtInWorkload(given) : defineWorkload(given);
  if (workload === undefined)
    throw new ChaosError(
      'bad_arguments',
      `workload: ${given as string} needs makeClient, and a client with the method call`,
    );
  if (client === undefined && workload.storeModel === undefined && transactionModelOf(workload) === undefined)
    throw new ChaosError(
      'bad_arguments',
      `workload: ${workload.name} needs the option client; makeClient supports only kv, register, ${[...ORDERED_KEYS_WORKLOAD_NAMES, ...TRANSACTION_MODELS].join(', ')}`,
    );
  return workload;
}
