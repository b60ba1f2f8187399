import { DigestMonitor } from '@seaworthy/replica/internal';
import { expect, it, onTestFinished, vi } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { simulate } from './simulate.ts';

it.each([2, 3])(
  'servers that compare their states raise no false alarm under the faults of seed %i',
  async (seed) => {
    const answer = vi.spyOn(DigestMonitor.prototype, 'answer');
    onTestFinished(() => answer.mockRestore());
    const { violation } = await simulate(
      choosePlan(seed, { compareEveryMs: 200, size: 3, durationMs: 5_000 }),
    );
    expect(violation).toBeNull();
    expect(answer).toHaveBeenCalled();
  },
);
