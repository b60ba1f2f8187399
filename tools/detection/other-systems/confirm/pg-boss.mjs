// The bug: the timers of the maintenance task query the database, and nothing handles a failure of those queries.
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import test from '../applications/pg-boss/chaos.mjs';
import { confirm, eventually, within } from './script.mjs';

await confirm(test, async (shop) => {
  const read = () => fetch(`${shop.node('api').url}/read`, { method: 'POST', body: '{"key":"set"}' });
  await eventually(async () => (await read()).ok);
  await shop.inject('kill', 'postgres');
  await delay(75_000);
  // An API that is still running answers 503 while its database is down.
  if (await within(5000, read)) return undefined;
  assert.match(await shop.logs('api'), /at async Timeout._onTimeout .*pg-boss/);
  return 'the API has crashed, and answers no request';
});
