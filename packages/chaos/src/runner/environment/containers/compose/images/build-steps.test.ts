import { expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../../../util/virtual-time/use-virtual-time.test.support.ts';
import { followBuild } from './build-steps.ts';

useVirtualTime();

it.each([
  'Step 2/5 : RUN make',
  '[1/2] STEP 2/5: RUN make',
  '#7 [api builder 2/5] RUN   make',
  '#7 [2/5] RUN make',
])('followBuild reports the current step of a build that prints %j', async (line) => {
  const told: string[] = [];
  const build = async (onLine: (line: string) => void): Promise<void> => {
    for (const each of ['Step 1/5 : FROM debian', line, '#7 0.3 compiling']) onLine(each);
    await untilInVirtualTime('a step', () => told.length > 0);
  };
  await followBuild(build, (step) => told.push(step), 1000);
  expect(told).toEqual(['step 2/5: RUN make']);
});
