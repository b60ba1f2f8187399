import { decodeTransaction, WIDE_SHAPE, type Reply } from '@seaworthy/client/wire';

import { refusalOf, resultOf } from '../replies.ts';
import type { Rules, Transactions } from './transactions.ts';

/** The reply to an encoded read-only transaction at log time `now`. */
export function answerQuery(
  transactions: Transactions,
  body: Uint8Array,
  now: number,
  state: Rules & { readonly revision: number },
): Reply {
  try {
    const { succeeded, outcomes } = transactions.read(
      decodeTransaction(body, undefined, WIDE_SHAPE),
      now,
      state,
    );
    return resultOf(succeeded, state.revision, outcomes);
  } catch (error) {
    return refusalOf(error);
  }
}
