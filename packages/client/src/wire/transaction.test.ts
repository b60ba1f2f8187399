import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { WireError } from './errors.ts';
import { DEFAULT_LIMITS } from './limits.ts';
import { decodeOutcomes, encodeOutcomes, type KeyItem, type Outcome } from './outcome.ts';
import {
  decodeTransaction,
  encodeTransaction,
  isReadOnly,
  MAX_ACTIONS,
  MAX_DEPTH,
  type Action,
  type Comparison,
  type Transaction,
} from './transaction.ts';
import { decodeChanges, decodeWatch, encodeChange, encodeWatch, type WatchRequest } from './watch.ts';

const bytes = fc.uint8Array({ maxLength: 20 });
const key = fc.uint8Array({ minLength: 1, maxLength: 20 });
const whole = fc.maxSafeNat();
const range = fc.oneof(fc.record({ key, end: fc.constant(null) }), fc.record({ key: bytes, end: bytes }));
const previous = fc.boolean();
const comparison: fc.Arbitrary<Comparison> = fc.oneof(
  fc.record({
    range,
    aspect: fc.constant('value' as const),
    relation: fc.constantFrom('equal' as const, 'notEqual' as const, 'less' as const, 'greater' as const),
    operand: bytes,
  }),
  fc.record({
    range,
    aspect: fc.constantFrom(
      'version' as const,
      'createRevision' as const,
      'modRevision' as const,
      'lease' as const,
    ),
    relation: fc.constantFrom('equal' as const, 'notEqual' as const),
    operand: whole,
  }),
);
const { transaction } = fc.letrec<{ transaction: Transaction; action: Action }>((tie) => ({
  transaction: fc.record({
    if: fc.array(comparison, { maxLength: 3 }),
    then: fc.array(tie('action'), { maxLength: 4 }),
    else: fc.array(tie('action'), { maxLength: 2 }),
  }),
  action: fc.oneof(
    { maxDepth: 3 },
    fc.record({
      do: fc.constant('get' as const),
      range,
      limit: whole,
      revision: whole,
      reverse: fc.boolean(),
      want: fc.constantFrom('values' as const, 'keys' as const, 'count' as const),
    }),
    fc.record({ do: fc.constant('put' as const), key, value: bytes, lease: whole, previous }),
    fc.record({ do: fc.constant('append' as const), key, value: bytes, previous }),
    fc.record({ do: fc.constant('add' as const), key, amount: fc.maxSafeInteger() }),
    fc.record({ do: fc.constant('delete' as const), range, previous }),
    fc.record({ do: fc.constant('grant' as const), lease: whole, ttlMs: fc.integer({ min: 1 }) }),
    fc.record({
      do: fc.constant('grant' as const),
      lease: whole,
      ttlMs: fc.integer({ min: 1 }),
      alias: fc.uint8Array({ minLength: 1, maxLength: 64 }),
    }),
    fc.record({ do: fc.constantFrom('renew' as const, 'revoke' as const), lease: whole }),
    fc.record({ do: fc.constant('lease' as const), lease: whole, keys: fc.boolean() }),
    fc.record({ do: fc.constant('leases' as const) }),
    fc.record({ do: fc.constant('compact' as const), revision: whole }),
    tie('transaction').map((inner) => ({ do: 'choose' as const, ...inner })),
  ),
}));
const item: fc.Arbitrary<KeyItem> = fc.record({
  key: bytes,
  value: bytes,
  createRevision: whole,
  modRevision: whole,
  version: whole,
  lease: whole,
});
const { outcomes } = fc.letrec<{ outcomes: Outcome[]; outcome: Outcome }>((tie) => ({
  outcomes: fc.array(tie('outcome'), { maxLength: 4 }),
  outcome: fc.oneof(
    { maxDepth: 3 },
    fc.record({
      did: fc.constant('get' as const),
      items: fc.array(item),
      count: whole,
      next: fc.option(bytes),
    }),
    fc.record({ did: fc.constantFrom('put' as const, 'append' as const), previous: fc.option(item) }),
    fc.record({ did: fc.constant('add' as const), value: fc.maxSafeInteger() }),
    fc.record({ did: fc.constant('delete' as const), deleted: whole, previous: fc.array(item) }),
    fc.record({
      did: fc.constant('lease' as const),
      lease: whole,
      ttlMs: whole,
      leftMs: whole,
      keys: fc.array(bytes),
    }),
    fc.record({ did: fc.constant('leases' as const), leases: fc.array(whole) }),
    fc.record({ did: fc.constant('compact' as const), revision: whole }),
    fc.record({ did: fc.constant('choose' as const), succeeded: fc.boolean(), outcomes: tie('outcomes') }),
  ),
}));
const watch: fc.Arbitrary<WatchRequest> = fc.record(
  {
    range,
    since: whole,
    waitMs: whole,
    previous,
    only: fc.constantFrom('all' as const, 'puts' as const, 'deletes' as const),
    stays: fc.constant(true),
  },
  { requiredKeys: ['range', 'since', 'waitMs', 'previous', 'only'] },
);

/** Corrupts the bytes and decodes them. Decoding must either succeed or throw a `WireError`. */
function survives(
  read: (bytes: Uint8Array) => unknown,
  encoded: Uint8Array,
  changes: readonly (readonly [number, number])[],
) {
  for (const [at, value] of changes) if (at < encoded.length) encoded[at] = value;
  try {
    read(encoded);
  } catch (error) {
    expect(error).toBeInstanceOf(WireError);
  }
}
const spoilt = fc.array(fc.tuple(fc.nat(60), fc.nat(255)), { minLength: 1, maxLength: 3 });

describe('transactions, their results, and watches', () => {
  it('survive a round trip', async () => {
    const changes = fc.array(fc.record({ item, previous: fc.option(item) }));
    await fc.assert(
      fc.property(transaction, outcomes, watch, changes, (each, came, watched, changed) => {
        expect(decodeTransaction(encodeTransaction(each))).toEqual(each);
        expect(decodeOutcomes(encodeOutcomes(came))).toEqual(came);
        expect(decodeWatch(encodeWatch(watched))).toEqual(watched);
        const encoded = changed.map((change) => encodeChange(change));
        expect(decodeChanges(new Uint8Array(Buffer.concat(encoded)))).toEqual(changed);
      }),
      { numRuns: 500 },
    );
  });

  it('are either decoded or refused if their bytes are corrupted', async () => {
    await fc.assert(
      fc.property(transaction, outcomes, watch, spoilt, (each, came, watched, changes) => {
        survives(decodeTransaction, encodeTransaction(each), changes);
        survives(decodeOutcomes, encodeOutcomes(came), changes);
        survives(decodeWatch, encodeWatch(watched), changes);
      }),
      { numRuns: 1000 },
    );
  });

  it('have only one encoding', async () => {
    await fc.assert(
      fc.property(transaction, spoilt, (each, changes) => {
        const encoded = encodeTransaction(each);
        for (const [at, value] of changes) if (at < encoded.length) encoded[at] = value;
        try {
          expect(encodeTransaction(decodeTransaction(encoded))).toEqual(encoded);
        } catch (error) {
          expect(error).toBeInstanceOf(WireError);
        }
      }),
    );
  });

  it('are refused if they exceed the limits on size or nesting', () => {
    const nothing = { if: [], then: [], else: [] };
    const codeOf = (each: Transaction): string | undefined => {
      try {
        decodeTransaction(encodeTransaction(each), { ...DEFAULT_LIMITS, keyBytes: 2, valueBytes: 3 });
        return undefined;
      } catch (error) {
        return (error as WireError).code;
      }
    };
    const put = (length: number, valueLength: number): Action => ({
      do: 'put',
      key: new Uint8Array(length),
      value: new Uint8Array(valueLength),
      lease: 0,
      previous: false,
    });
    const leases = (count: number): Action[] => Array.from({ length: count }, () => ({ do: 'leases' }));
    const nested = (depth: number): Transaction =>
      depth === 1 ? nothing : { ...nothing, then: [{ do: 'choose', ...nested(depth - 1) }] };
    expect(codeOf({ ...nothing, then: [put(2, 3)] })).toBeUndefined();
    expect(codeOf({ ...nothing, else: [put(3, 3)] })).toBe('key_too_long');
    expect(codeOf({ ...nothing, then: [put(2, 4)] })).toBe('value_too_large');
    expect(codeOf({ ...nothing, then: leases(MAX_ACTIONS) })).toBeUndefined();
    expect(codeOf({ ...nothing, then: leases(MAX_ACTIONS), else: leases(1) })).toBe('transaction_too_large');
    expect([codeOf(nested(MAX_DEPTH)), codeOf(nested(MAX_DEPTH + 1))]).toEqual([
      undefined,
      'transaction_too_large',
    ]);
  });

  it('count as read-only only if no branch contains a write, even in a nested transaction', () => {
    const query: Transaction = { if: [], then: [{ do: 'leases' }], else: [] };
    const write: Transaction = { if: [], then: [], else: [{ do: 'renew', lease: 1 }] };
    expect([query, write].map(isReadOnly)).toEqual([true, false]);
    expect(isReadOnly({ ...query, then: [{ do: 'choose', ...write }] })).toBe(false);
  });
});
