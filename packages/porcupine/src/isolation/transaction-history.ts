import type { History } from '../history/history.ts';
import type { TransactionTable } from './transaction-table.ts';

/** A recorded run of transactions. */
export interface TransactionHistory extends Pick<History<unknown, unknown>, 'nemesis' | 'time' | 'format'> {
  /** @internal */
  readonly table: TransactionTable;
}
