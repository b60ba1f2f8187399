import { encodeTransaction, encodeWatch, type KeyRange, type Request } from '@seaworthy/client/wire';

import { NativeCaller } from '../callers/native-caller.ts';
import type { Kind, KindContext } from '../kind.ts';
import { flood } from './native.ts';

const KEYS = 9_000;
const RANGE: KeyRange = { key: Buffer.from('greedy/range/'), end: Buffer.from('greedy/range0') };

/** Writes the keys of the range. Returns the store's revision after the writes. */
async function fill(context: KindContext): Promise<number> {
  const caller = await NativeCaller.open(context, context.leader);
  const value = Buffer.from('x');
  caller?.send(
    Array.from({ length: KEYS }, (_, n) => ({ op: 'put', key: Buffer.from(`greedy/range/${n}`), value })),
  );
  await caller?.end();
  return caller?.revision ?? 0;
}

/** These clients count 9,000 keys, 400 times at once. */
export const rangeScans: Kind = async (context) => {
  await fill(context);
  const count = { do: 'get', range: RANGE, limit: 0, revision: 0, reverse: false, want: 'count' } as const;
  const body = encodeTransaction({ if: [], then: [count], else: [] });
  await flood(context, { connections: 2, inFlight: 200 }, () => ({
    op: 'query',
    body,
    serializable: false,
  }));
};

/** These clients send transactions with a condition on 9,000 keys, 1,000 at a time. */
export const wideTransactions: Kind = async (context) => {
  await fill(context);
  const body = encodeTransaction({
    if: [{ range: RANGE, aspect: 'version', relation: 'greater', operand: 0 }],
    then: [{ do: 'add', key: Buffer.from('greedy/wide'), amount: 1 }],
    else: [],
  });
  await flood(context, { connections: 2, inFlight: 500 }, () => ({ op: 'txn', body }));
};

/** These clients watch keys from 9,000 revisions ago, 400 at a time. */
export const lateWatchers: Kind = async (context) => {
  const since = Math.max(1, (await fill(context)) - KEYS);
  await flood(context, { connections: 2, inFlight: 200 }, (): Request => {
    const range = { key: Buffer.from(`greedy/range/${context.random.below(KEYS)}`), end: null };
    return { op: 'watch', body: encodeWatch({ range, since, waitMs: 100, previous: false, only: 'all' }) };
  });
};
