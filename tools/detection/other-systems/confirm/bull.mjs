// The timer of the delayed jobs is not set again after its command has failed, as it does after 20 attempts to connect.
import { setTimeout as delay } from 'node:timers/promises';

import test from '../applications/bull/chaos.mjs';
import { confirm, unshippedAfter } from './script.mjs';

await confirm(test, (shop) =>
  unshippedAfter(shop, async (order) => {
    // Some job must be delayed when the outage begins.
    const orders = setInterval(() => order().catch(() => {}), 200);
    await delay(1000);
    const reset = await shop.inject('connection-reset', { between: ['worker', 'redis'] });
    clearInterval(orders);
    await delay(60_000);
    await reset.heal();
  }),
);
