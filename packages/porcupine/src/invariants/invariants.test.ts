import { describe, expect, it } from 'vitest';

import { parseTransactions } from '../isolation/read/read-transactions.ts';
import { checkBank } from './check-bank.ts';
import { checkLongFork } from './check-long-fork.ts';
import type { InvariantResult } from './invariant-result.ts';

function reads(...values: unknown[]): object[] {
  return values.flatMap((value) => [
    { process: 0, type: 'invoke', f: 'read' },
    { process: 0, type: 'ok', f: 'read', value },
  ]);
}

describe('checkBank', () => {
  it.each([
    [{ a: 5, b: 6 }, 'wrong-total'],
    [{ a: 5 }, 'missing-account'],
    [{ a: 10, b: null }, 'nil-balance'],
    [{ a: 5, b: 5, c: 0 }, 'unexpected-key'],
    [{ a: 11, b: -1 }, 'negative-value'],
  ])('reports a violation for the balances %j', (balances, type) => {
    expect(checkBank(reads({ a: 4, b: 6 }, balances, balances))).toMatchObject({
      verdict: 'invalid',
      anomalies: [{ type, operations: [2], count: 2 }],
    });
  });

  it('allows a read to omit an empty account', () => {
    const transfer = { process: 1, type: 'invoke', f: 'transfer', value: { from: 'a', to: 'b', amount: 9 } };
    expect(checkBank([transfer, ...reads({ a: 9 }, { b: 9 })])).toMatchObject({ verdict: 'valid', total: 9 });
  });

  it('uses the options for the total and for negative balances', () => {
    expect(checkBank(reads({ a: 9 }), { total: 10 }).verdict).toBe('invalid');
    expect(checkBank(reads({ a: 11, b: -1 }), { total: 10, negativeBalances: true }).verdict).toBe('valid');
  });

  it('ignores the incomplete reads of a process after init, until that process has seen all accounts', () => {
    const init = ['invoke', 'ok'].map((type) => ({ process: 1, type, f: 'init', value: { a: 4, b: 6 } }));
    expect(checkBank([...init, ...reads({}, { a: 4 }, { a: 5, b: 5 })]).verdict).toBe('valid');
    expect(checkBank([...init, ...reads({ a: 5, b: 5 }, {})]).verdict).toBe('invalid');
    expect(checkBank([...init, { process: 0, type: 'ok', f: 'read', value: {}, final: true }]).verdict).toBe(
      'invalid',
    );
    expect(checkBank([...init, ...reads({ a: 5, b: 6 })])).toMatchObject({ verdict: 'invalid', total: 10 });
  });

  it('gives no verdict without a read, and refuses balances that it cannot add exactly', () => {
    expect(checkBank(reads({ a: 1 }).slice(0, 1), { total: 1 }).reason).toBe('no-reads');
    expect(() => checkBank(reads({ a: '1' }))).toThrow('line 2: expected "value" of a read');
    expect(() => checkBank([{ type: 'invoke', f: 'txn' }])).toThrow('read, transfer');
  });
});

describe('checkLongFork', () => {
  const check = (...transactions: string[]): InvariantResult => {
    const text = transactions.map((steps) => `{:type :ok :value [${steps}]}`).join('\n');
    return checkLongFork(parseTransactions(text, { model: 'rw-register' }));
  };

  it('finds two reads that disagree about the order of two writes, even if the writes are not in the history', () => {
    const result = check('[:r 1 1] [:r 2 nil]', '[:r 1 1] [:r 2 1]', '[:r 3 1] [:r 2 1] [:r 1 nil]');
    expect(result).toMatchObject({ verdict: 'invalid', anomalies: [{ operations: [0, 2] }] });
    expect(result.anomalies[0]?.sentence).toContain('line 1 saw the write of key 1 but not that of key 2');
  });

  it('accepts reads that agree on one order, and accepts write skew', () => {
    expect(check('[:r 1 1] [:r 2 1]', '[:r 1 1] [:r 2 nil]', '[:r 1 nil] [:r 2 nil]').verdict).toBe('valid');
    expect(check('[:w 1 1] [:r 1 1] [:r 2 nil]', '[:w 2 1] [:r 2 1] [:r 1 nil]').verdict).toBe('valid');
  });

  it('does not report a history as valid if it cannot judge it', () => {
    expect(check('[:w 1 1]', '[:r 1 nil]').reason).toBe('no-reads');
    expect(check('[:r 1 1]', '[:r 1 2]').reason).toBe('multiple-writes');
  });
});
