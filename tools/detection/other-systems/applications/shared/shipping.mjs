// The shipping logic shared by the workers that learn of orders through PostgreSQL notifications.
import { setTimeout as delay } from 'node:timers/promises';

import pg from 'pg';

import { postgres } from './connections.mjs';
import { callOutside, log, onShutdown } from './service.mjs';

const pool = new pg.Pool(postgres).on('error', log);

/** Reads the orders from the table, because notifications are lost while the worker is disconnected. */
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

export function wake() {
  if (isScheduled) return;
  isScheduled = true;
  shipping = shipping.then(() => {
    isScheduled = false;
    return shipAll();
  });
}

onShutdown(() => shipping);
