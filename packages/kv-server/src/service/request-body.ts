import {
  decodeTransaction,
  decodeWatch,
  isReadOnly,
  NATIVE_SHAPE,
  WIDE_SHAPE,
  WireError,
  type Action,
  type Limits,
  type ErrorReply,
  type Transaction,
  type WatchRequest,
} from '@seaworthy/client/wire';

import { refusal } from './refusals.ts';

/** The decoded body of a request, or its refusal. */
export type BodyRequest =
  | { readonly op: 'refused'; readonly refusal: ErrorReply }
  | { readonly op: 'watch'; readonly watch: WatchRequest }
  /**
   * `usesOrder`: whether the transaction needs the sorted index. `isWhole`: whether it is a query that may return a
   * list that is not split into pages.
   */
  | {
      readonly op: 'transaction';
      readonly transaction: Transaction;
      readonly usesOrder: boolean;
      readonly isWhole: boolean;
    };

export function readBody(
  op: 'txn' | 'query' | 'watch',
  body: Uint8Array,
  limits: Limits,
  isWide: boolean,
): BodyRequest {
  try {
    if (op === 'watch') return { op, watch: decodeWatch(body, limits) };
    const shape = isWide ? WIDE_SHAPE : NATIVE_SHAPE;
    const transaction = decodeTransaction(body, limits, shape);
    if (op === 'query' && !isReadOnly(transaction))
      throw new WireError('invalid_request', 'a query cannot change anything; send a txn instead');
    return {
      op: 'transaction',
      transaction,
      usesOrder: usesOrder(transaction),
      isWhole: op === 'query' && listsLeases(transaction),
    };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { op: 'refused', refusal: refusal(error.code, error.message) };
  }
}

/** Whether a transaction may list the leases, or the keys of a lease. */
function listsLeases({ then, else: otherwise }: Transaction): boolean {
  return then.some(isLeaseList) || otherwise.some(isLeaseList);
}

function isLeaseList(action: Action): boolean {
  if (action.do === 'choose') return listsLeases(action);
  return action.do === 'leases' || (action.do === 'lease' && action.keys);
}

function usesOrder({ if: comparisons, then, else: otherwise }: Transaction): boolean {
  return comparisons.some(({ range }) => range.end !== null) || then.some(scans) || otherwise.some(scans);
}

function scans(action: Action): boolean {
  if (action.do === 'choose') return usesOrder(action);
  return (action.do === 'get' || action.do === 'delete') && action.range.end !== null;
}
