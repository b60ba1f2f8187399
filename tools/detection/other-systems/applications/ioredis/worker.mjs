import { setTimeout as delay } from 'node:timers/promises';

import { connect } from '../shared/old-ioredis.mjs';
import { callOutside, log } from '../shared/service.mjs';

const store = connect();

for (;;) {
  try {
    await store.brpoplpush('waiting', 'active', 2);
    // After a crash or a lost answer, the list also holds earlier orders.
    for (const order of await store.lrange('active', 0, -1)) {
      await callOutside(10);
      await store.sadd('shipped', order);
      await store.lrem('active', 0, order);
    }
  } catch (error) {
    log(error);
    await delay(500);
  }
}
