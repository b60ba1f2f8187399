import { expect, it } from 'vitest';

import { LogClock } from './log-clock.ts';

const DAY = 86_400_000;

it("the log's time does not follow a single member's clock that is far ahead, and never goes back", () => {
  const clock = new LogClock();
  const after = (member: number, time: number): number => {
    clock.advance({ member, time, isAlone: false });
    return clock.time;
  };
  expect([after(1, DAY), after(2, DAY + 5), after(1, DAY + 2)]).toEqual([0, DAY + 5, DAY + 5]);
  expect([after(3, 900 * DAY), after(3, 901 * DAY), after(1, DAY + 9)]).toEqual([DAY + 5, DAY + 5, DAY + 9]);
  expect(after(2, 900 * DAY)).toBe(DAY + 9);
});
