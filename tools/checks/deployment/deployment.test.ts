import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';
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

describe('the archiver of the compose file', () => {
  type Service = { entrypoint: string[]; environment: Record<string, string | null> };
  const { services } = parse(readFileSync(path('docker/docker-compose.yml'), 'utf8'), { merge: true }) as {
    services: Record<'archiver' | 'restore', Service>;
  };

  /** Runs the service's script with a `seaworthy` that prints its arguments. */
  function start(env: Record<string, string>): { status: number | null; args: string[]; stderr: string } {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'seaworthy-compose-'));
    writeFileSync(join(directory.path, 'seaworthy'), '#!/bin/sh\nprintf "%s\\n" "$@"\n', { mode: 0o755 });
    // Compose reads $$ as $.
    const flags = services.archiver.entrypoint.slice(1).map((word) => word.split('$$').join('$'));
    const { status, stdout, stderr } = spawnSync('/bin/sh', flags, {
      env: { ...env, PATH: directory.path },
      encoding: 'utf8',
    });
    return { status, args: stdout.split('\n').slice(0, -1), stderr };
  }

  it('writes to its volume by default', () => {
    expect(start({}).args).toEqual(['backup', '/archive', '--continuous']);
  });

  it('passes its settings on as text', () => {
    const text = 'a "b" $(c) `d` * ;';
    const { args } = start({ ARCHIVE_URL: `s3://b/${text}`, ARCHIVE_RETAIN: text, ARCHIVE_KEY_FILE: text });
    expect(args).toEqual(['backup', `s3://b/${text}`, '--continuous', `--retain=${text}`, '--key-file=/key']);
  });

  it('refuses a directory that would be lost with its container', () => {
    const { status, args, stderr } = start({ ARCHIVE_URL: '/data' });
    expect([status, args]).toEqual([2, []]);
    expect(stderr).toContain('ARCHIVE_DIR');
  });

  it.each(['archiver', 'restore'] as const)('gives %s no AWS variable that the user has not set', (name) => {
    const aws = Object.entries(services[name].environment).filter(([key]) => key.startsWith('AWS_'));
    expect(new Set(aws.map(([, value]) => value))).toEqual(new Set([null]));
  });
});

it('the image and the chart have the version of the packages', () => {
  const read = (name: string): string => readFileSync(path(name), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  expect(read('docker/Dockerfile')).toContain(`\nARG VERSION=${version}\n`);
  expect(read('docker/chart/Chart.yaml')).toContain(`\nversion: ${version}\nappVersion: ${version}\n`);
});
