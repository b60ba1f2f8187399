import type { Json } from '../history/operation.ts';
import { bankWorkload, type BankOptions } from './bank/bank-workload.ts';
import { markBuiltIn } from './built-in.ts';
import { counterWorkload } from './counter/counter-workload.ts';
import { lockWorkload, type LockOptions } from './lock/lock-workload.ts';
import { logWorkload } from './log/log-workload.ts';
import type { ConsistencyOptions, ConvergenceOptions, KeyOptions } from './options.ts';
import { queueWorkload, type QueueOptions } from './queue/queue-workload.ts';
import { setWorkload } from './set/set-workload.ts';
import { storeWorkload } from './single-key/store-workload.ts';
import { transactionWorkload, type TransactionOptions } from './transactions/transaction-workload.ts';
import { uniqueIdsWorkload } from './unique-ids/unique-ids-workload.ts';
import type { Workload } from './workload.ts';

/** The built-in workloads. Each throws `bad_arguments` for an invalid option. */
export const workloads = {
  kv: (options?: KeyOptions): Workload => markBuiltIn(storeWorkload('kv', options)),
  register: (options?: KeyOptions): Workload => markBuiltIn(storeWorkload('register', options)),
  set: (options?: ConsistencyOptions): Workload => markBuiltIn(setWorkload(options)),
  queue: (options?: QueueOptions): Workload => markBuiltIn(queueWorkload(options)),
  counter: (options?: ConsistencyOptions): Workload => markBuiltIn(counterWorkload(options)),
  log: (options?: ConvergenceOptions): Workload => markBuiltIn(logWorkload(options)),
  lock: (options?: LockOptions): Workload => markBuiltIn(lockWorkload(options)),
  bank: (options?: BankOptions): Workload => markBuiltIn(bankWorkload(options)),
  'unique-ids': (options?: Readonly<Record<string, Json>>): Workload =>
    markBuiltIn(uniqueIdsWorkload(options)),
  'list-append': (options?: TransactionOptions): Workload =>
    markBuiltIn(transactionWorkload('list-append', options)),
  'rw-register': (options?: TransactionOptions): Workload =>
    markBuiltIn(transactionWorkload('rw-register', options)),
} as const;
