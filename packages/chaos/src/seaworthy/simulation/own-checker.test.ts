import { expect, it } from 'vitest';

import { simulate, type InvariantChecker } from '../../index.ts';
import { choosePlan } from './choose-plan.ts';

it('a world accepts a checker that has only the required methods', async () => {
  const ignore = (): void => undefined;
  const watch: InvariantChecker = { observe: ignore, voted: ignore, lost: ignore, returned: ignore };
  const { violation } = await simulate(choosePlan(2, { durationMs: 3_000 }), { watch });
  expect(violation).toBeNull();
});
