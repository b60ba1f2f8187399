// The bug: if a new connection is lost before it is ready, the commands that were in flight on the previous connection
// never settle.
import { setTimeout as delay } from 'node:timers/promises';

import test from '../applications/ioredis/chaos.mjs';
import { confirm, unshippedAfter } from './script.mjs';

await confirm(test, (shop) =>
  unshippedAfter(shop, async () => {
    // The kernel still accepts connections for a paused server, and two of the worker's connections time out during the
    // pause.
    const pause = await shop.inject('pause', 'redis');
    await delay(35_000);
    await pause.heal();
  }),
);
