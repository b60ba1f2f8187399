import { createRequire } from 'node:module';
import { setTimeout as delay } from 'node:timers/promises';

import pg from 'pg';

import { postgres } from '../shared/connections.mjs';
import { callOutside, log, onShutdown } from '../shared/service.mjs';

// Older releases export the function only as `default`.
const { default: createSubscriber } = createRequire(import.meta.url)('pg-listen');

const pool = new pg.Pool(postgres).on('error', log);

/** Takes the orders from the table, since a notification is lost while the worker is not connected. */
async function shipAll() {
  try {
    const ids = (await pool.query('SELECT id FROM orders WHERE NOT shipped')).rows.map(({ id }) => id);
    await Promise.all(ids.map(() => callOutside()));
    await pool.query('UPDATE orders SET shipped = true WHERE id = ANY ($1)', [ids]);
  } catch (error) {
    log(error);
    await delay(500);
    wake();
  }
}

let shipping = Promise.resolve();
let isScheduled = false;

function wake() {
  if (isScheduled) return;
  isScheduled = true;
  shipping = shipping.then(() => {
    isScheduled = false;
    return shipAll();
  });
}

// By default the subscriber gives up after 3 s, and checks its connection too rarely for the timeout of the socket.
const subscriber = createSubscriber(postgres, { retryTimeout: Infinity, paranoidChecking: 5000 });
subscriber.notifications.on('orders', wake);
subscriber.events.on('connected', wake);
subscriber.events.on('error', (error) => {
  log(error);
  process.exit(1);
});
await subscriber.connect();
await subscriber.listenTo('orders');
wake();
onShutdown(() => shipping);
