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

import { WORK_LIMITS_LEVEL } from '../machine/entries/level.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { whyTooMuchWork } from '../machine/transactions/limits.ts';
import { refusal } from './refusals.ts';

/** The decoded body of a request, or its refusal. */
export type BodyRequest =
  | { readonly op: 'refused'; readonly refusal: ErrorReply }
  | { readonly op: 'watch'; readonly watch: WatchRequest }
  /** `usesOrder`: whether the transaction needs the sorted index. */
  | { readonly op: 'transaction'; readonly transaction: Transaction; readonly usesOrder: boolean };

/** Reads the body of a request, for a cluster whose state is `machine`. */
export function readBody(
  op: 'txn' | 'query' | 'watch',
  body: Uint8Array,
  limits: Limits,
  machine: KvStateMachine,
  isWide: boolean,
): BodyRequest {
  const { level } = machine;
  if (level < 2) {
    const message = `${op} cannot be used until all members of the cluster support it; some may run an older release`;
    return { op: 'refused', refusal: refusal('upgrade_incomplete', message) };
  }
  try {
    if (op === 'watch') return { op, watch: decodeWatch(body, limits) };
    const shape = isWide && level >= WORK_LIMITS_LEVEL ? WIDE_SHAPE : NATIVE_SHAPE;
    const transaction = decodeTransaction(body, limits, shape);
    if (op === 'query' && !isReadOnly(transaction))
      throw new WireError('invalid_request', 'a query cannot change anything; send a txn instead');
    if (level < 3 && isOfLevel3(transaction))
      throw new WireError('upgrade_incomplete', 'not all members support this kind of transaction yet');
    const tooMuch = op === 'txn' ? whyTooMuchWork(transaction, machine) : null;
    if (tooMuch !== null)
      return { op: 'refused', refusal: { ...refusal(tooMuch.code, tooMuch.message), ...tooMuch.details } };
    return { op: 'transaction', transaction, usesOrder: usesOrder(transaction) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { op: 'refused', refusal: refusal(error.code, error.message) };
  }
}

function isOfLevel3({ then, else: otherwise }: Transaction): boolean {
  return [...then, ...otherwise].some((action) => {
    if (action.do === 'choose') return action.first === true || isOfLevel3(action);
    if (action.do === 'grant') return action.alias !== undefined;
    return action.do === 'put' && action.keeps !== undefined;
  });
}

function usesOrder({ if: comparisons, then, else: otherwise }: Transaction): boolean {
  return comparisons.some(({ range }) => range.end !== null) || then.some(scans) || otherwise.some(scans);
}

function scans(action: Action): boolean {
  if (action.do === 'choose') return usesOrder(action);
  return (action.do === 'get' || action.do === 'delete') && action.range.end !== null;
}
