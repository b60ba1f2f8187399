import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { entry, hardState, write } from '../testing/log-model.test.support.ts';
import { load } from '../testing/opened.test.support.ts';
import { SimulatedFileSystem } from '../testing/simulated-file-system.ts';

it('the gauge reports how long syncs take, including a sync that has not finished', async () => {
  const clock = new VirtualClock();
  let syncTakesMs = 0;
  const before = (operation: string): Promise<void> =>
    operation === 'datasync' && syncTakesMs > 0
      ? new Promise((resolve) => clock.schedule(syncTakesMs, resolve))
      : Promise.resolve();
  const { logStore, syncMs } = await load(new SimulatedFileSystem({ before }), {
    clock,
    segmentBytes: 1 << 20,
  });
  let next = 1;
  const append = async (times: number): Promise<void> => {
    for (let count = 0; count < times; count++) {
      let isDurable = false;
      void logStore.append(write(entry(next++, 1))).then(() => (isDurable = true));
      await clock.advanceUntil(() => isDurable, 60_000, 1);
    }
  };
  expect(syncMs()).toBe(0);
  syncTakesMs = 2;
  await append(30);
  const usual = syncMs();
  expect(usual).toBeGreaterThan(1.5);
  expect(usual).toBeLessThan(4);
  syncTakesMs = 100;
  await append(1);
  expect(syncMs(), 'one slow sync says little').toBeLessThan(20);
  await append(30);
  expect(syncMs()).toBeGreaterThan(90);
  syncTakesMs = 5_000;
  const stuck = logStore.append({ hardState: hardState(2), entries: [] });
  await clock.advanceUntil(() => syncMs() > 1_000);
  await clock.advanceUntil(() => syncMs() < 1_000);
  syncTakesMs = 2;
  await append(60);
  expect(syncMs()).toBeLessThan(4);
  await stuck;
});
