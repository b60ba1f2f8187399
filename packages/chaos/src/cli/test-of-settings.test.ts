import { expect, it } from 'vitest';

import { testOfSettings } from './test-of-settings.ts';

it.each(['postgres', 'mariadb'] as const)('%s runs list-append if only a level is named', async (system) => {
  const test = await testOfSettings(undefined, { system, isolation: 'read-committed' });
  expect(test?.workload).toMatchObject({ name: 'list-append', isolation: 'read-committed' });
});
