import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { OperationSource } from '../../runner/generators/generator.ts';
import type { Operation } from '../../runner/history/operation.ts';
import type { Completion, KeysInvocation } from '../../runner/history/recorder.ts';
import { definedOf } from '../../util/defined-of.ts';
import type { ClientActivity, OrderedKeysWorkloadName } from '../../runner/workloads/workload.ts';
import { completionOf } from './keys-generator.ts';
import { KeysWorkload } from './keys-workload.ts';
import { validateAnswer } from './validate-answer.ts';

/** Transactions, watches, leases and locks for one run, with one process for each of the `roles`. */
export function orderedKeysWorkload(roles: readonly OrderedKeysWorkloadName[]): ClientActivity {
  let generators: KeysWorkload;
  // The generators need the request and the whole answer, which a completed operation lacks.
  const invocations = new Map<number, KeysInvocation | null>();
  const completions = new WeakMap<Operation, KeysCompletion>();
  const remember = (process: number, invocation: KeysInvocation | null): KeysInvocation | null => {
    invocations.set(process, invocation);
    return invocation;
  };
  return {
    name: 'ordered-keys',
    generator: {
      start({ seed, processes: [first = 0], keys }): OperationSource {
        generators = new KeysWorkload({ seed, roles, first, ...definedOf({ keys }) });
        return {
          next: ({ process }) => remember(process, generators.next(process)),
          observe(completed): void {
            const invocation = invocations.get(completed.process) as KeysInvocation;
            generators.observe(completed.process, invocation, {
              ...completions.get(invocation),
              ...completed,
            });
          },
        };
      },
    },
    drain: ({ process }) => remember(process, generators.last(process)),
    completeRequest(operation, common, returned): Completion {
      const completion = validateAnswer(operation as KeysInvocation, common, returned);
      completions.set(operation, completion);
      return completionOf(completion);
    },
  };
}
