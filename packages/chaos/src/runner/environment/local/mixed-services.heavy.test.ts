import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { awaitStart } from '../../run/monitoring/await-start.ts';
import { place } from '../../test-file/place.ts';
import { readRoles } from '../../test-file/roles.ts';
import { defineSystem, type SystemDescription } from '../define-system.ts';
import type { Environment } from '../environment.ts';
import { createLocalEnvironment } from './local-environment.ts';

const LISTEN = "require('node:net').createServer().listen(process.argv[2], process.argv[1])";
const WORK = [process.execPath, '-e', 'setInterval(() => undefined, 1000)'];
const JUMP = { offsetMs: 60_000, rate: 1, clocks: 'wall' } as const;

const SHOP: SystemDescription = {
  name: 'shop',
  roles: {
    api: {
      ports: { http: 8080 },
      command: ({ host, ports }) => [process.execPath, '-e', LISTEN, host, ports['http'] as number],
    },
    worker: { command: () => ({ argv: WORK, env: { NODE_OPTIONS: '--title=worker' } }) },
    other: { ports: 'none', command: () => ['sleep', '600'] },
  },
};
const NODES = ['api', 'worker', 'other'];

/** Starts one node of each role, on a computer without libfaketime. */
async function start(description: SystemDescription): Promise<Environment> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-mixed-'));
  const defined = defineSystem(description);
  const system = { ...defined, ...defined.forRoles?.(new Map(NODES.map((node) => [node, node]))) };
  const options = { system, nodes: NODES, runId: 'test', directory, facilities: ['clock'] } as const;
  const environment = await createLocalEnvironment(options, 'as asked', 'proxies', async () => false);
  onTestFinished(() => environment.stop().finally(() => rm(directory, { recursive: true })));
  await environment.start();
  await awaitStart(environment, 30_000, []);
  return environment;
}

describe.runIf(process.platform === 'linux')('local services of different kinds', () => {
  it('a worker without ports is up while it runs', async () => {
    const environment = await start({ ...SHOP, runtime: 'node' });
    expect(environment.nodes[1]).toMatchObject({ id: 'worker', ports: {} });
    expect(await environment.listens?.('worker')).toBe(true);
    await environment.kill('worker');
    expect(await environment.listens?.('worker')).toBe(false);
    await environment.restart('worker');
    expect(await environment.listens?.('worker')).toBe(true);
  });

  it.for(['native', 'node'] as const)(
    'with the runtime %s, a program in another language leaves the clocks of the others settable',
    async (runtime) => {
      const environment = await start({ ...SHOP, runtime });
      for (const node of ['api', 'worker']) {
        await environment.setClock(node, JUMP);
        await until(
          'the jump',
          async () => (await environment.readClock(node)).wallOffsetMs === JUMP.offsetMs,
        );
      }
      const settable = NODES.filter((node) => environment.capability('clock-wall', node).available);
      expect(settable).toEqual(['api', 'worker']);
      expect(environment.capability('clock-wall')).toEqual({ available: true });
      expect(environment.partialClocks ?? 'none').toMatch(runtime === 'node' ? /^none$/ : /runtime: 'node'/);
    },
  );
});

it('a test whose clients would connect only to workers is refused', () => {
  const roles = readRoles({ nodes: ['api=api', 'worker=worker'], clientRoles: ['worker'] });
  expect(() => place({ system: SHOP }, roles)).toThrow('clientRoles: expected a role that has ports');
});
