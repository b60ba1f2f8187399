import type { OperationSource } from '../../generators/generator.ts';
import type { KeysInvocation } from '../../history/recorder.ts';
import { definedOf } from '../../../util/defined-of.ts';
import type { ClientActivity, OrderedKeysWorkloadName } from '../workload.ts';
import { KeysWorkload } from './keys-workload.ts';

/** The role that a workload's name stands for. `fenced-lock` is the unambiguous name of `lock`. */
export function roleOf(name: string): OrderedKeysWorkloadName {
  return name === 'fenced-lock' ? 'lock' : (name as OrderedKeysWorkloadName);
}

/** Transactions, watches, leases and locks for one run, with one process for each of the `roles`. */
export function orderedKeysWorkload(roles: readonly OrderedKeysWorkloadName[]): ClientActivity {
  let generators: KeysWorkload;
  return {
    name: 'ordered-keys',
    usesOrderedKeys: true,
    generator: {
      start({ seed, processes: [first = 0], keys }): OperationSource {
        generators = new KeysWorkload({ seed, roles, first, ...definedOf({ keys }) });
        return {
          next: ({ process }) => generators.next(process),
          // The runner adds the request and the whole answer to each completed operation of this workload.
          observe: (operation) =>
            generators.observe(operation.process, operation as unknown as KeysInvocation, operation),
        };
      },
    },
    drain: ({ process }) => generators.last(process),
  };
}
