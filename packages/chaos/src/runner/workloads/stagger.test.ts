import { expect, it } from 'vitest';

import { Stagger } from './stagger.ts';

/** The start times of the operations of ten processes. Each process makes ten operations per second for 40 s. */
function beginnings(burstsFrom?: number): number[] {
  return Array.from({ length: 10 }, (_, process) => new Stagger(process + 1, 10, 0, burstsFrom)).flatMap(
    (pace) => {
      const times: number[] = [];
      for (let nowMs = pace.next(0); nowMs < 40_000; nowMs += pace.next(nowMs)) times.push(Math.round(nowMs));
      return times;
    },
  );
}

it('Stagger makes the processes begin a fifth of their operations together, without changing the rate', () => {
  const together = (times: readonly number[]): number =>
    times.filter((time) => times.filter((other) => other === time).length >= 5).length / times.length;
  const [plain, bursting] = [beginnings(), beginnings(0)];
  expect(together(plain)).toBeLessThan(0.01);
  expect(together(bursting)).toBeGreaterThan(0.15);
  expect(together(bursting)).toBeLessThan(0.3);
  expect(bursting.length / plain.length).toBeCloseTo(1, 1);
});
