import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Headroom } from './headroom.ts';
import { UnsentAnswers } from './unsent-answers.ts';

const MIB = 1_048_576;

it.each([
  ['few answers', 40, 300, 400, false],
  ['few answers near the limit', 40, 300, 500, true],
  ['very few answers near the limit', 10, 300, 500, false],
  ['many answers', 150, 230, 400, true],
  ['many answers that share their bytes', 150, 90, 400, false],
])('%s are over the limit or not', (_, unsentMib, usedMib, residentMib, isOverLimit) => {
  const headroom = new Headroom(
    512 * MIB,
    () => usedMib * MIB,
    () => residentMib * MIB,
  );
  const unsent = new UnsentAnswers(new VirtualClock(), headroom, { heldBytes: 80 * MIB });
  unsent.bytes = unsentMib * MIB;
  expect(unsent.isOverLimit).toBe(isOverLimit);
});
