import { expect, it } from 'vitest';

import { testOfSettings } from './test-of-settings.ts';

it.each(['postgres', 'mariadb'] as const)(
  'the example %s runs list-append if only an isolation level is given',
  async (system) => {
    const test = await testOfSettings(undefined, { system, isolation: 'read-committed' });
    expect(test?.workload).toMatchObject({ name: 'list-append', isolation: 'read-committed' });
  },
);
