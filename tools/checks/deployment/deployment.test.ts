import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';
import { parse } from 'yaml';

const path = (name: string): string => fileURLToPath(new URL(`../../../${name}`, import.meta.url));

it('the systemd unit file is valid', (context) => {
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

it('`docker compose up` builds each tag once, and gives each node a port of its own', () => {
  type Services = Record<string, { image?: string; build?: object; profiles?: string[]; ports?: string[] }>;
  const started = ['docker-compose.yml', 'docker-compose.secure.yml']
    .map(
      (name) =>
        parse(readFileSync(path(`docker/${name}`), 'utf8'), { merge: true }) as { services: Services },
    )
    .flatMap(({ services }) => Object.values(services))
    .filter(({ profiles }) => profiles === undefined);
  const built = started.filter(({ build }) => build !== undefined).map(({ image }) => image);
  expect(built).toEqual([...new Set(started.flatMap(({ image }) => image ?? []))]);
  expect(started.flatMap(({ ports = [] }) => ports)).toEqual(
    [7400, 7401, 7402].map((port) => `127.0.0.1:${port}:7400`),
  );
});

it('the nodes of the compose file share a secret, and check the host name of every request', () => {
  const { services } = parse(readFileSync(path('docker/docker-compose.yml'), 'utf8'), { merge: true }) as {
    services: Record<string, object>;
  };
  for (const name of ['n1', 'n2', 'n3'])
    expect(services[name]).toMatchObject({
      environment: { SEAWORTHY_SECRET_FILE: '/secrets/secret', SEAWORTHY_ALLOWED_HOSTS: 'localhost' },
      volumes: [`${name}:/data`, 'secrets:/secrets:ro'],
      depends_on: { secret: { condition: 'service_completed_successfully' } },
    });
});

it('the image and the chart have the version of the packages', () => {
  const read = (name: string): string => readFileSync(path(name), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  expect(read('docker/Dockerfile')).toContain(`\nARG VERSION=${version}\n`);
  expect(read('docker/chart/Chart.yaml')).toContain(`\nversion: ${version}\nappVersion: ${version}\n`);
});
