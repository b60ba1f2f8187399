// The list of built-in workloads. The types of their names and options, the flags and the help are derived from it.
import type { Json } from '../history/operation.ts';
import { bankWorkload } from './bank/bank-workload.ts';
import { markBuiltIn } from './built-in.ts';
import { counterWorkload } from './counter/counter-workload.ts';
import { kafkaWorkload } from './kafka/kafka-workload.ts';
import { lockWorkload } from './lock/lock-workload.ts';
import { logWorkload } from './log/log-workload.ts';
import { queueWorkload } from './queue/queue-workload.ts';
import { setWorkload } from './set/set-workload.ts';
import { kvWorkload, registerWorkload } from './single-key/store-workload.ts';
import { listAppendWorkload, rwRegisterWorkload } from './transactions/transaction-workload.ts';
import { uniqueIdsWorkload } from './unique-ids/unique-ids-workload.ts';
import { defineWorkload, type Workload, type WorkloadDefinition } from './workload.ts';

/** The built-in workloads. Each throws `bad_arguments` for an invalid option. */
export const workloads = {
  kv: builtIn(kvWorkload),
  register: builtIn(registerWorkload),
  set: builtIn(setWorkload),
  queue: builtIn(queueWorkload),
  counter: builtIn(counterWorkload),
  log: builtIn(logWorkload),
  lock: builtIn(lockWorkload),
  bank: builtIn(bankWorkload),
  'unique-ids': builtIn<Readonly<Record<string, Json>>>(uniqueIdsWorkload),
  'list-append': builtIn(listAppendWorkload),
  'rw-register': builtIn(rwRegisterWorkload),
  kafka: builtIn(kafkaWorkload),
} as const;

export type BuiltInWorkloadName = keyof typeof workloads;

/** `done` is kept apart from the other options, because these are stored as JSON and no checker needs it. */
function builtIn<Options>(
  make: (options?: Options) => Workload,
): (options?: Options & Pick<WorkloadDefinition, 'done'>) => Workload {
  return (given) => {
    if (typeof given !== 'object' || given === null || !('done' in given)) return markBuiltIn(make(given));
    const { done, ...options } = given;
    const workload = markBuiltIn(make(options as Options));
    return done === undefined ? workload : defineWorkload({ ...workload, done });
  };
}
