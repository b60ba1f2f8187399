import { describe, expect, it } from 'vitest';
import { ISOLATION_LEVELS, strongestOf } from '../../src/isolation/levels.ts';
import type { IsolationLevel } from '../../src/isolation/levels.ts';
import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import { smallHistory } from './histories.ts';
import type { Recorded } from './recorded.ts';
import { Reference } from './reference.ts';

/**
 * Parses transactions in shorthand. For example, `rx wy1` is a read of `x` that found nothing, followed by a write of 1
 * to `y`. Transactions that are separated by `|` overlap. With `;` or `>`, the last transaction follows the others, in
 * the same session for `;` and in another session for `>`. `?` marks the outcome `info`, and `!` marks `fail`.
 */
function transactionsOf(text: string): Recorded[] {
  const parts = text.split(/[|;>]/);
  return parts.map((part, number) => {
    const isLast = number === parts.length - 1;
    const call = isLast && /[;>]/.test(text) ? 2 : 0;
    const steps = [...part.matchAll(/([rw])([xy])(\d?)/g)].map(([, f, key, value]) => ({
      isWrite: f === 'w',
      key: key === 'x' ? 0 : 1,
      values: value === '' ? [] : [Number(value)],
    }));
    const outcome = part.includes('?') ? 'info' : part.includes('!') ? 'fail' : 'ok';
    return {
      process: isLast && text.includes(';') ? number - 1 : number,
      outcome,
      call,
      return: call + 1,
      steps,
    };
  });
}

const TEXTBOOK: readonly (readonly [string, string, readonly IsolationLevel[]])[] = [
  ['a read of an unknown outcome', 'wx1 ? | rx1', ['strict-serializable']],
  ['an unknown outcome that nobody saw', 'wx1 ? > rx', ['strict-serializable']],
  ['a stale read', 'wx1 > rx', ['strong-session-serializable', 'strong-causal']],
  ['a stale read in a session', 'wx1 ; rx', ['serializable', 'strong-read-atomic']],
  ['write skew', 'rx wy1 | ry wx1', ['strong-snapshot-isolation']],
  ['a lost update', 'rx wx1 | rx wx2', ['strong-causal']],
  ['a long fork', 'wx1 | wy1 | rx1 ry | ry1 rx', ['strong-causal']],
  ['an effect without its cause', 'wx1 | rx1 wy1 | ry1 rx', ['strong-read-atomic']],
  ['a fractured read', 'wx1 wy1 | rx1 ry', ['strong-read-committed']],
  ['a non-repeatable read', 'wx1 | rx rx1', ['strong-read-committed']],
  ['circular information flow', 'wx1 ry1 | wy1 rx1', ['strong-read-uncommitted']],
  ['an aborted read', 'wx1 ! | rx1', ['strong-read-uncommitted']],
  ['an intermediate read', 'wx1 wx2 | rx1', ['strong-read-uncommitted']],
  ['a future read', 'rx1 wx1', ['strong-read-uncommitted']],
  ['a missed own write', 'wx1 rx', []],
  ['a garbage read', 'rx1', []],
];

describe.each(TRANSACTION_MODELS)('exhaustive search of %s', (model) => {
  it.each(TEXTBOOK)(
    'finds the strongest levels that allow a textbook history: %s',
    (_name, text, strongest) => {
      const transactions = transactionsOf(text);
      const reference = new Reference({ model, transactions, detail: 'invocations', hasCommitOrder: false });
      expect(strongestOf([...reference.levels()])).toEqual(strongest);
    },
  );

  it('confirms the implications between levels, which it otherwise uses to skip searches', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const reference = new Reference(smallHistory(model, seed));
      expect(ISOLATION_LEVELS.filter((level) => reference.allows(level))).toEqual([...reference.levels()]);
    }
  });
});
