import { expect, it } from 'vitest';

import type { RunSettings } from './options.ts';
import { testOfSettings } from './test-of-settings.ts';

it.each(['postgres', 'mariadb'] as const)(
  'the example %s runs list-append if only an isolation level is given',
  async (system) => {
    const test = await testOfSettings(undefined, { system, isolation: 'read-committed' });
    expect(test?.workload).toMatchObject({ name: 'list-append', isolation: 'read-committed' });
  },
);

it('an example is strict by default, but needs --strict once other faults are chosen', async () => {
  const isStrict = async (flags: RunSettings): Promise<boolean> =>
    (await testOfSettings(undefined, { system: 'redis', ...flags }))?.strict === true;
  expect(await isStrict({})).toBe(true);
  expect(await isStrict({ nemesis: ['sequence'] })).toBe(false);
  expect(await isStrict({ nemesis: ['sequence'], strict: true })).toBe(true);
});
