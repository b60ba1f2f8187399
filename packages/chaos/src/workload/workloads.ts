import type { Json } from '../history/operation.ts';
import { bankWorkload, type BankOptions } from './bank-workload.ts';
import { counterWorkload } from './counter-workload.ts';
import { lockWorkload, type LockOptions } from './lock-workload.ts';
import { logWorkload } from './log-workload.ts';
import type { ConsistencyOptions, ConvergenceOptions, KeyOptions } from './options.ts';
import { queueWorkload } from './queue-workload.ts';
import { setWorkload } from './set-workload.ts';
import { storeWorkload } from './store-workload.ts';
import { transactionWorkload, type TransactionOptions } from './transaction-workload.ts';
import { uniqueIdsWorkload } from './unique-ids-workload.ts';
import type { Workload } from './workload.ts';

/** The built-in workloads. Each throws `bad_arguments` for an invalid option. */
export const workloads = {
  kv: (options?: KeyOptions): Workload => storeWorkload('kv', options),
  register: (options?: KeyOptions): Workload => storeWorkload('register', options),
  set: (options?: ConsistencyOptions): Workload => setWorkload(options),
  queue: (options?: ConsistencyOptions): Workload => queueWorkload(options),
  counter: (options?: ConsistencyOptions): Workload => counterWorkload(options),
  log: (options?: ConvergenceOptions): Workload => logWorkload(options),
  lock: (options?: LockOptions): Workload => lockWorkload(options),
  bank: (options?: BankOptions): Workload => bankWorkload(options),
  'unique-ids': (options?: Readonly<Record<string, Json>>): Workload => uniqueIdsWorkload(options),
  'list-append': (options?: TransactionOptions): Workload => transactionWorkload('list-append', options),
  'rw-register': (options?: TransactionOptions): Workload => transactionWorkload('rw-register', options),
} as const;
