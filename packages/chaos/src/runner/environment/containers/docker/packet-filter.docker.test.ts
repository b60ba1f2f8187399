import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { seaworthyServer } from '../../../../seaworthy/system/server.ts';
import type { LinkTraffic, Environment } from '../../environment.ts';
import type { TrafficControl } from '../../controls/network/traffic.ts';
import type { ContainerSpec } from '../../system.ts';
import { createDockerEnvironment } from './docker-environment.ts';

/** Every node listens for datagrams. All nodes except n1 also send datagrams to n1, which they address by name. */
const PROGRAM = `
  const socket = dgram.createSocket('udp4').bind(7500);
  if (os.hostname() !== 'n1') setInterval(() => socket.send('beat', 7500, 'n1', () => undefined), 20);`;

describe.skipIf(process.env['SEAWORTHY_TEST_DOCKER'] !== '1')(
  'packet filters (SEAWORTHY_TEST_DOCKER=1)',
  () => {
    let directory: string;
    let environment: Environment;

    beforeAll(async () => {
      directory = await mkdtemp(join(tmpdir(), 'seaworthy-filter-'));
      const server = seaworthyServer();
      const container: ContainerSpec = {
        ...(server.container as ContainerSpec),
        command: () => ({ argv: ['node', '-e', PROGRAM] }),
      };
      const [system, runId] = [{ ...server, container }, `filter-${process.pid}`];
      environment = await createDockerEnvironment({ system, nodes: ['n1', 'n2'], runId, directory });
      await environment.start();
    });
    afterAll(async () => {
      await environment.stop();
      await rm(directory, { recursive: true });
    });

    const carried = async (link: string): Promise<LinkTraffic | undefined> =>
      (await environment.witness?.())?.get(link);
    const grows = (link: string, count: keyof LinkTraffic): Promise<boolean> =>
      until(`bytes that ${count} on ${link}`, async () => ((await carried(link))?.[count] ?? 0) > 0, {
        retryOnError: true,
      });

    it("count the datagrams that the nodes send, but not the runner's probes", async () => {
      await grows('n2>n1', 'arrived');
      await until('a probe to arrive', () => environment.probe({ from: 'n1', to: 'n2' }), {
        retryOnError: true,
      });
      expect(await carried('n1>n2')).toEqual({ arrived: 0, lost: 0 });
      await environment.cut([
        { from: 'n1', to: 'n2' },
        { from: 'n2', to: 'n1' },
      ]);
      expect(await environment.probe({ from: 'n1', to: 'n2' })).toBe(false);
      await grows('n2>n1', 'lost');
      expect(await carried('n1>n2')).toEqual({ arrived: 0, lost: 0 });
      await environment.cut([]);
    });

    it("delay a node's incoming packets, even after the node restarts", async () => {
      const traffic = environment.traffic as TrafficControl;
      await traffic.shape('slow', [{ from: 'n2', to: 'n1' }], { delayMs: 50 });
      await environment.kill('n1');
      const before = await traffic.measure('slow');
      await environment.restart('n1');
      await until(
        'more delayed datagrams',
        async () => (await traffic.measure('slow')).delayed > before.delayed,
      );
      const { delayed, delayedMs } = await traffic.measure('slow');
      expect(delayedMs / delayed).toBeGreaterThanOrEqual(50);
      await traffic.unshape('slow');
    });

    it("do not prevent a test from running programs in a node's data directory", async () => {
      const output = await environment
        .actions?.('n2')
        .run(['sh', '-c', 'hostname; pwd; cat'], { input: '$x' });
      expect(output).toBe('n2\n/data\n$x');
    });

    it('also count the traffic of a restarted node and of a newly added node', async () => {
      await environment.kill('n1');
      await environment.restart('n1');
      await grows('n2>n1', 'arrived');
      await environment.pool?.add('n3', ['n1']);
      await grows('n3>n1', 'arrived');
      expect(await carried('n1>n3')).toEqual({ arrived: 0, lost: 0 });
    });
  },
);
