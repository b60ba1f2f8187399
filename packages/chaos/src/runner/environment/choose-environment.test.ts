import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { seaworthyServer } from '../../seaworthy/system/server.ts';
import { chooseEnvironment } from './choose-environment.ts';
import { defineSystem } from './define-system.ts';
import type { Environment, EnvironmentOptions } from './environment.ts';
import { standIn } from './testing/stand-in.test.support.ts';

describe('without a Docker engine', () => {
  let directory: string;
  let made: Environment | undefined;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-choose-'));
    // A socket without a listener; or no docker command at all.
    vi.stubEnv('DOCKER_HOST', `unix://${directory}/none.sock`);
    vi.stubEnv('PATH', ['/usr/bin', process.env['PATH']].join(delimiter));
  });
  afterEach(async () => {
    await made?.stop();
    made = undefined;
    vi.unstubAllEnvs();
    await rm(directory, { recursive: true });
  });

  const containable = seaworthyServer().container;
  const options = (): EnvironmentOptions => ({
    system: { ...standIn(), ...(containable === undefined ? {} : { container: containable }) },
    nodes: ['n1'],
    runId: 'choose',
    directory,
  });

  it('the runner chooses local processes, and says why', async () => {
    made = await chooseEnvironment('auto', options());
    expect(made.name).toBe('local');
    expect(made.description).toMatch(/no Docker engine answers/);
    expect(made.description).not.toContain('\n');
  });

  it('the runner does not fall back to processes if containers were requested', async () => {
    await expect(chooseEnvironment('docker', options())).rejects.toMatchObject({
      code: 'environment_unavailable',
      retryable: false,
    });
  });

  it('the runner puts a system without `ports` behind proxies', async () => {
    made = await chooseEnvironment('local', options());
    expect(made.description).toBe('local: 1 process on this computer behind proxies, as asked');
  });

  it('the runner falls back from namespaces to proxies, and says why', async () => {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    onTestFinished(() => platform.mockRestore());
    const described = { ...options(), system: defineSystem({ name: 'db', ports: { client: 5432 } }) };
    await expect(chooseEnvironment('namespaces', described)).rejects.toMatchObject({
      code: 'environment_unavailable',
    });
    made = await chooseEnvironment('local', described);
    expect(made.description).toMatch(/behind proxies, as asked; network namespaces .* only on Linux$/);
  });

  it.each<readonly [object, string]>([
    [
      { requires: { sh: 'none', 'no such $(db)': 'get db' } },
      'no such $(db) is not installed on this computer; install it with: get db',
    ],
    ...(process.getuid?.() === 0
      ? [
          [
            { user: 'no-such-user' },
            "the system's user no-such-user does not exist on this computer",
          ] as const,
        ]
      : []),
  ])(
    "the runner says which of the system's requirements this computer does not meet",
    async (needs, message) => {
      const system = defineSystem({ name: 'db', ports: { client: 5432 }, ...needs });
      await expect(chooseEnvironment('local', { ...options(), system })).rejects.toMatchObject({
        code: 'environment_unavailable',
        message,
      });
    },
  );

  it('the runner chooses local processes for a system that has no container', async () => {
    made = await chooseEnvironment('auto', { ...options(), system: standIn() });
    expect(made.description).toMatch(/because the test names no image for stand-in/);
    await expect(chooseEnvironment('docker', { ...options(), system: standIn() })).rejects.toMatchObject({
      code: 'environment_unavailable',
    });
  });
});
