import { describe, expect, it } from 'vitest';
import { checkHistory } from '../../check.ts';
import { expectAgreement } from '../../fast/agreement.test.support.ts';
import type { Subject } from '../../fast/random-operations.test.support.ts';
import { uniqueWritesAfter } from '../../fast/unique-writes.ts';
import { readHistory } from '../../history/history.ts';
import type { CellInput, CellOutput, CellState, Value } from '../../values/cell.ts';
import { queue } from '../queue/model.ts';
import { register } from './register.ts';
import { expectSameKind, mayStartAnywhere, parseValue, startingAt, typeValue } from './starting-at.ts';

const fromZero = startingAt(register, 0);

describe('registers with an initial value', () => {
  it('get the same verdict from the fast path as from a brute-force check', () => {
    const subject: Subject<CellState, CellInput, CellOutput> = {
      model: fromZero,
      ask: (rng, fresh) =>
        rng.chance(0.5)
          ? { f: 'read', key: null }
          : { f: 'write', key: null, value: rng.chance(0.02) ? 0 : fresh },
      answer: (state, input) => (input.f === 'read' ? (state as Value | null) : null),
      lie: (input, output, rng, fresh) => (input.f === 'read' ? rng.below(fresh + 1) : output),
    };
    const shape = { processes: 4, operations: 7, crashes: 0.15, lies: 0.1, shifts: 0.1 };
    const found = expectAgreement(uniqueWritesAfter(0), subject, shape, { from: 0, count: 2_000 });
    expect(found.decided).toBeGreaterThan(1_000);
    expect(found.valid / found.decided).toBeGreaterThan(0.2);
    expect(found.valid / found.decided).toBeLessThan(0.9);
  });

  it('may not be read as empty, or as the initial value once it has been overwritten', () => {
    const verdictOf = (...reads: readonly (Value | null)[]) => {
      const events = reads.flatMap((value) => [
        { process: 0, type: 'invoke', f: 'read' },
        { process: 0, type: 'ok', f: 'read', value },
      ]);
      const write = ['invoke', 'ok'].map((type) => ({ process: 1, type, f: 'write', value: 5 }));
      events.splice(2, 0, ...(write as never[]));
      return checkHistory(readHistory(events, fromZero), fromZero).verdict;
    };
    expect(verdictOf(0, 5)).toBe('valid');
    expect(verdictOf(0, 0)).toBe('invalid');
    expect(verdictOf(null, 5)).toBe('invalid');
  });

  it('distinguish the string "0" from the number 0', () => {
    const typed = ['0', '-1.5', '"0"', 'zero', '"a b"', '01', '12345678901234567890', '"'];
    expect(typed.map(parseValue)).toEqual([0, -1.5, '0', 'zero', 'a b', '01', '12345678901234567890', '"']);
    expect([0, '0', 'zero', 'a b'].map(typeValue)).toEqual(['0', `'"0"'`, 'zero', `'"a b"'`]);
    const read = (value: Value) => [
      { id: 4, process: 1, input: { f: 'read', key: null } as const, output: value, call: 4, return: 5 },
    ];
    expect(() => expectSameKind(0, read('0'))).toThrow(
      `--initial is the number 0, but process 1's read (index 4–5) has the text "0": pass --initial '"0"'`,
    );
    expect(() => expectSameKind('0', read(0))).toThrow('pass --initial 0');
    expect(() => expectSameKind(0, [...read('0'), ...read(0)])).not.toThrow();
  });

  it('are supported only by the register and key-value models', () => {
    expect([register, queue].map(mayStartAnywhere)).toEqual([true, false]);
  });
});
