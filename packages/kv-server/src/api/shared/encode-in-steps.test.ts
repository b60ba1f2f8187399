import { encodeCommand, encodeTransaction, type Transaction } from '@seaworthy/client/wire';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { bytesOf, encodeCommandInSteps, encodeTransactionInSteps } from './encode-in-steps.ts';

const MARK = { session: 7, sequence: 3, floor: 2 };
const now = (): Promise<void> => Promise.resolve();

it('encoding in steps gives the same bytes as encoding all at once', async () => {
  const bytes = fc.uint8Array({ minLength: 1, maxLength: 20 });
  const put = fc.record({
    do: fc.constant('put' as const),
    key: bytes,
    value: fc
      .tuple(bytes, fc.constantFrom(1, 30_000))
      .map(([value, times]) => Buffer.alloc(value.length * times, value)),
    lease: fc.nat(),
    previous: fc.boolean(),
  });
  const comparison = fc.record({
    range: fc.record({ key: bytes, end: fc.constant(null) }),
    aspect: fc.constant('value' as const),
    relation: fc.constantFrom('equal' as const, 'less' as const),
    operand: bytes,
  });
  const simple = fc.record({
    if: fc.array(comparison, { maxLength: 200, size: 'max' }),
    then: fc.array(put),
    else: fc.array(put),
  });
  const transaction = fc.tuple(simple, simple).map(([outer, inner]): Transaction => ({
    ...outer,
    else: [...outer.else, { do: 'choose', ...inner }],
  }));
  await fc.assert(
    fc.property(transaction, async (each) => {
      const body = encodeTransaction(each);
      const same = await encodeTransactionInSteps(each, now);
      expect(Buffer.compare(same, body)).toBe(0);
      const request = { op: 'txn', body } as const;
      expect(
        Buffer.compare(await encodeCommandInSteps(request, MARK, now), encodeCommand(request, MARK)),
      ).toBe(0);
      expect(bytesOf(each)).toBeLessThanOrEqual(body.length);
    }),
    { numRuns: 30 },
  );
});
