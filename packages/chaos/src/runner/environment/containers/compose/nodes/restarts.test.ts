import { expect, it, onTestFinished } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../../../util/virtual-time/use-virtual-time.test.support.ts';
import { Outages } from '../../../process/exits/outages.ts';
import type { Condition } from '../model/node-dependencies.ts';
import { Restarts, type RestartedNode } from './restarts.ts';

useVirtualTime();

/** `web` needs `api` to have started, and `api` needs `db` to be healthy. All three are down. */
function setUp() {
  const needs: Record<string, [string, Condition][]> = {
    web: [['api', 'started']],
    api: [['db', 'healthy']],
  };
  const restarts = new Restarts(new Outages(), (id) => new Map(needs[id]));
  onTestFinished(() => restarts.close());
  const started: string[] = [];
  const health = { checks: 0, passes: false };
  const restart = (id: string): Promise<void> => {
    const node: RestartedNode = {
      id,
      runs: false,
      restart: async () => void started.push(id),
      pause: async () => undefined,
      resume: async () => undefined,
      hasFinishedStarting: async () => id === 'db' && ++health.checks > 0 && health.passes,
    };
    return restarts.restart(node);
  };
  for (const id of ['web', 'api', 'db']) restarts.takeDown(id);
  const awaitChecks = (): Promise<void> => untilInVirtualTime('health checks', () => health.checks > 3);
  return { restarts, restart, started, health, awaitChecks };
}

it('Restarts starts each node once its dependency meets the declared condition', async () => {
  const { restart, started, health, awaitChecks } = setUp();
  const all = Promise.all(['web', 'api', 'db'].map(restart));
  await awaitChecks();
  expect(started).toEqual(['db']);
  health.passes = true;
  await all;
  expect(started).toEqual(['db', 'api', 'web']);
});

it('Restarts waits for a dependency that has just been restarted, but only for a limited time', async () => {
  const { restart, started, health } = setUp();
  await restart('db');
  await restart('api');
  expect(started).toEqual(['db', 'api']);
  expect(health.checks).toBeGreaterThan(100);
});

it('Restarts does not wait for a dependency that a fault is keeping down', async () => {
  const { restarts, restart, started, health, awaitChecks } = setUp();
  await restart('web');
  const all = Promise.all(['api', 'db'].map(restart));
  await awaitChecks();
  restarts.takeDown('db');
  await all;
  expect(started).toEqual(['web', 'db', 'api']);
  expect(health.checks).toBeLessThan(10);
});

it('Restarts does not start a node that is killed while it waits for its dependency', async () => {
  const { restarts, restart, started, health, awaitChecks } = setUp();
  const all = Promise.all(['api', 'db'].map(restart));
  await awaitChecks();
  restarts.takeDown('api');
  health.passes = true;
  await all;
  expect(started).toEqual(['db']);
});
