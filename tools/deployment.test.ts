import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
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

it('the image and the chart have the version of the packages', () => {
  const read = (name: string): string => readFileSync(path(name), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  expect(read('docker/Dockerfile')).toContain(`\nARG VERSION=${version}\n`);
  expect(read('docker/chart/Chart.yaml')).toContain(`\nversion: ${version}\nappVersion: ${version}\n`);
});
