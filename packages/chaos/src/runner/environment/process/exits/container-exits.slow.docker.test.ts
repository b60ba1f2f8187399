import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { seaworthyServer } from '../../../../seaworthy/system/server.ts';
import { monitored, type Monitored } from '../../../run/monitoring/crash-monitor.test.support.ts';
import { createComposeEnvironment } from '../../containers/compose/compose-environment.ts';
import { createDockerEnvironment } from '../../containers/docker/docker-environment.ts';
import { prepareImage } from '../../containers/docker/image.ts';
import type { Environment, EnvironmentOptions } from '../../environment.ts';
import type { ContainerSpec } from '../../system.ts';
import { FRAGILE, IN_A_LOOP, tell } from '../../testing/fragile.test.support.ts';

type Create = (options: Omit<EnvironmentOptions, 'system'>, spec: ContainerSpec) => Promise<Environment>;

/** The node `looped` runs its server in a loop. */
function commandOf(node: string, port: number): string[] {
  const server = ['node', '-e', FRAGILE, String(port)];
  return node === 'looped' ? ['sh', '-c', IN_A_LOOP, 'sh', ...server] : server;
}

async function start(create: Create): Promise<Monitored> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-exits-'));
  const options = { nodes: ['plain', 'looped'], runId: randomBytes(4).toString('hex'), directory };
  const monitor = monitored(await create(options, seaworthyServer().container as ContainerSpec));
  onTestFinished(() => monitor.environment.stop().then(() => rm(directory, { recursive: true })));
  await monitor.environment.start();
  return monitor;
}

async function expectInnerExit({ crashes }: Monitored): Promise<void> {
  expect(
    await until('the exit in the loop', async () => crashes.find(({ node }) => node === 'looped')),
  ).toMatchObject({
    description: expect.stringContaining('exited inside the node') as string,
  });
}

describe.skipIf(process.env['SEAWORTHY_TEST_DOCKER'] !== '1')(
  'exits in containers (SEAWORTHY_TEST_DOCKER=1)',
  () => {
    const ofPlain = ({ crashes }: Monitored): unknown[] =>
      crashes
        .filter(({ node }) => node === 'plain')
        .map(({ description, log }) => [description, log?.join('\n')]);

    it('are recorded unless the runner caused them', async () => {
      const monitor = await start((options, spec) => {
        const container: ContainerSpec = {
          ...spec,
          command: ({ id }) => ({ argv: commandOf(id, spec.clientPort) }),
        };
        return createDockerEnvironment({ ...options, system: { ...seaworthyServer(), container } });
      });
      const { environment } = monitor;
      await expectInnerExit(monitor);
      await tell(environment, 'plain', 0);
      await until('the exit', async () => ofPlain(monitor).length === 1);
      await environment.restart('plain');
      await environment.kill('plain');
      await environment.restart('plain');
      await tell(environment, 'plain', 134);
      await until('the end', async () => (await environment.pool?.fate('plain'))?.runs === false);
      await environment.replace?.('plain');
      await environment.stop();
      expect(ofPlain(monitor)).toEqual([
        ['plain exited with code 0', 'panic 0'],
        ['plain exited with code 134', 'panic 134'],
      ]);
    });

    it('are all recorded under a restart policy', async () => {
      const monitor = await start(async (options, spec) => {
        const image = await prepareImage(spec.image);
        const services = options.nodes.map((id) => {
          const entrypoint = commandOf(id, 7000).map((word) => word.replaceAll('$', '$$$$'));
          return [id, { image, entrypoint, restart: 'always' }] as const;
        });
        const compose = join(options.directory, 'compose.yml');
        await writeFile(compose, JSON.stringify({ services: Object.fromEntries(services) }));
        return await createComposeEnvironment({ ...options, compose, port: 7000 });
      });
      const { environment } = monitor;
      expect(await environment.bypasses?.()).toEqual([]);
      await expectInnerExit(monitor);
      await environment.kill('plain');
      await environment.restart('plain');
      for (const code of [134, 0, 2]) await tell(environment, 'plain', code);
      await tell(environment, 'plain', 'pid');
      await environment.kill('plain');
      await environment.restart('plain');
      await environment.stop();
      expect(ofPlain(monitor)).toEqual(
        [134, 0, 2].map((code) => [
          `plain exited with code ${code}, and was restarted by Docker`,
          `panic ${code}`,
        ]),
      );
    });
  },
);
