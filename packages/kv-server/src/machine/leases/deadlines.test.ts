import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Deadlines } from './deadlines.ts';

it('the tree of deadlines agrees with a full scan while deadlines are added, changed and removed', () => {
  const random = new SeededRandom(1);
  const [deadlines, model] = [new Deadlines<{ id: number }>(), new Map<{ id: number }, number>()];
  const items = Array.from({ length: 60 }, (_, id) => ({ id }));
  for (let step = 0; step < 3_000; step++) {
    const [item, at, now] = [items[random.below(60)] as { id: number }, random.below(100), random.below(100)];
    const goes = random.chance(step % 1_000 < 500 ? 0.2 : 0.95);
    for (const each of [deadlines, model])
      if (goes) each.delete(item);
      else each.set(item, at);
    const due = items.filter((each) => (model.get(each) ?? Infinity) <= now);
    expect(deadlines.dueBy(now)).toEqual(due);
    expect(deadlines.dueBy(now, 3)).toEqual(due.slice(0, 3));
    expect(deadlines.earliest).toBe(Math.min(...model.values()));
  }
});
