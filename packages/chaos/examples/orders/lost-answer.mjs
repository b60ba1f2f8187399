import assert from 'node:assert/strict';
import { test } from 'node:test';

import { startSystem } from '@seaworthy/chaos/runner';

test('an order is charged once if the answer of the database is lost', { timeout: 300_000 }, async (t) => {
  const shop = await startSystem({ compose: 'compose.yml' });
  t.after(() => shop.stop());
  /** @type {(path: string, method?: string) => Promise<unknown>} */
  const call = (path, method) => fetch(shop.node('api').url + path, { method }).then((one) => one.json());
  await call('/orders/1', 'PUT'); // The worker connects to the database.
  while ((await call('/orders/1')) !== 'completed');

  await shop.inject('partition', { from: 'db', to: 'worker' });
  await call('/orders/2', 'PUT');
  while ((await call('/orders/2')) !== 'delayed'); // The first attempt has timed out.
  await shop.heal();
  while ((await call('/orders/2')) !== 'completed');
  assert.deepEqual(await call('/charges'), [1, 2]);
});
