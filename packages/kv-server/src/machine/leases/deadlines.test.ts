import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Deadlines } from './deadlines.ts';

it('finds what a full scan would, however deadlines come, move and go', () => {
  const random = new SeededRandom(1);
  const [deadlines, model] = [new Deadlines<number>(), new Map<number, number>()];
  for (let step = 0; step < 3_000; step++) {
    const [item, at, now] = [random.below(60), random.below(100), random.below(100)];
    const goes = random.chance(step % 1_000 < 500 ? 0.2 : 0.95);
    for (const each of [deadlines, model])
      if (goes) each.delete(item);
      else each.set(item, at);
    const due = [...model].filter(([, time]) => time <= now).map(([key]) => key);
    expect(deadlines.dueBy(now).sort()).toEqual(due.sort());
    expect(deadlines.earliest).toBe(Math.min(...model.values()));
  }
});
