import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

const path = (name: string): string => fileURLToPath(new URL(`../${name}`, import.meta.url));

it('the unit for systemd is one', (context) => {
  const { error, status, stderr } = spawnSync(
    'systemd-analyze',
    ['verify', path('docker/seaworthy.service')],
    {
      encoding: 'utf8',
    },
  );
  if (error !== undefined) return context.skip('no systemd here');
  expect([status, stderr]).toEqual([0, '']);
});
