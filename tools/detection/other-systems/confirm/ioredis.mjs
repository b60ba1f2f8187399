// If a new connection is lost before it is ready, the commands that were under way on the one before never end.
import { setTimeout as delay } from 'node:timers/promises';

import test from '../applications/ioredis/chaos.mjs';
import { confirm, unshippedAfter } from './script.mjs';

await confirm(test, (shop) =>
  unshippedAfter(shop, async () => {
    // The kernel of a paused server accepts connections, and the worker gives up two of them.
    const pause = await shop.inject('pause', 'redis');
    await delay(35_000);
    await pause.heal();
  }),
);
