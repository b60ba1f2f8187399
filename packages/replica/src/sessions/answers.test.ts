import { liveBytes } from '@seaworthy/test-support';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { Answers } from './answers.ts';

type Remembered = number | string;

const bytesIn = (answer: Remembered): number => (typeof answer === 'number' ? 0 : answer.length);

const far = fc.maxSafeNat().map((number) => number % 4e9);
/**
 * The steps that a client may take: store an answer at some distance above the floor, or raise the floor by some
 * amount.
 */
const steps = fc.array(
  fc.oneof(
    fc.record({ do: fc.constant('answer' as const), ahead: fc.oneof(fc.nat(12), far) }),
    fc.record({ do: fc.constant('raise' as const), by: fc.oneof(fc.nat(6), far) }),
  ),
  { maxLength: 200 },
);

describe('the answers of a session', () => {
  it('behave like a Map, including their order', async () => {
    await fc.assert(
      fc.property(steps, (plan) => {
        let floor = 1;
        const answers = new Answers(floor, bytesIn);
        const model = new Map<number, Remembered>();
        for (const [at, step] of plan.entries()) {
          if (step.do === 'raise') {
            floor = Math.min(floor + step.by, 2 ** 32 - 1);
            for (const sequence of model.keys()) if (sequence < floor) model.delete(sequence);
            answers.raiseFloor(floor);
          } else {
            const sequence = Math.min(floor + step.ahead, 2 ** 32 - 1);
            if (model.has(sequence)) continue;
            const answer = at % 5 === 0 ? 'x'.repeat(at) : at;
            model.set(sequence, answer);
            answers.add(sequence, answer);
          }
          expect([...answers.entries()]).toEqual([...model]);
          expect(answers.size).toBe(model.size);
        }
        const bytes = [...model.values()].map(bytesIn);
        expect(answers.bytes).toBe(bytes.reduce((sum, each) => sum + each, 0));
        expect([...answers.copy().entries()]).toEqual([...model]);
      }),
    );
  });

  it('give back the memory of answers that were acknowledged', async () => {
    const before = await liveBytes();
    const sessions = Array.from({ length: 50 }, () => {
      const answers = new Answers(1, bytesIn);
      for (let sequence = 1; sequence < 40_000; sequence += 4) answers.add(sequence, 0);
      answers.raiseFloor(40_000);
      return answers;
    });
    expect((await liveBytes()) - before).toBeLessThan(1_000_000);
    expect(sessions.map(({ size }) => size)).toEqual(sessions.map(() => 0));
  });

  it('do not grow with the writes that follow an answer which is never acknowledged', async () => {
    const answers = new Answers(1, bytesIn);
    answers.add(4e9, 1);
    const before = await liveBytes();
    for (let sequence = 1; sequence < 500_000; sequence++) {
      answers.add(sequence, 0);
      answers.raiseFloor(sequence);
    }
    expect((await liveBytes()) - before).toBeLessThan(1_000_000);
    expect([...answers.entries()]).toEqual([
      [4e9, 1],
      [499_999, 0],
    ]);
  });

  it('cannot be added twice for one sequence number, or for a number below the floor', () => {
    const answers = new Answers(5, bytesIn);
    answers.add(7, 1);
    expect(() => answers.add(7, 2)).toThrow(RangeError);
    expect(() => answers.add(4, 2)).toThrow(RangeError);
    expect(answers.get(7)).toBe(1);
  });

  it('take little memory even if their sequence numbers are far apart', () => {
    const answers = new Answers(1, bytesIn);
    for (const sequence of [1, 1_000, 1_000_000, 4_000_000_000]) answers.add(sequence, sequence);
    expect([...answers.entries()].map(([sequence]) => sequence)).toEqual([1, 1_000, 1_000_000, 4e9]);
    answers.raiseFloor(4e9);
    expect([...answers.entries()]).toEqual([[4e9, 4e9]]);
  });
});
