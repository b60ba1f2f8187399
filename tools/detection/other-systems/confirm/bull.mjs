// The bug: the timer for delayed jobs is not set again after its Redis command has failed. The command fails after 20
// unsuccessful attempts to connect.
import { setTimeout as delay } from 'node:timers/promises';

import test from '../applications/bull/chaos.mjs';
import { confirm, unshippedAfter } from './script.mjs';

await confirm(test, (shop) =>
  unshippedAfter(shop, async (order) => {
    // At least one job must be delayed when the outage begins.
    const orders = setInterval(() => order().catch(() => {}), 200);
    await delay(1000);
    const reset = await shop.inject('connection-reset', { between: ['worker', 'redis'] });
    clearInterval(orders);
    await delay(60_000);
    await reset.heal();
  }),
);
