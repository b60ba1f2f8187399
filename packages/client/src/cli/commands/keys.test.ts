import { expect, it } from 'vitest';

import { startKeysCli } from '../keys-cli.test.support.ts';

it('put --ttl --if-absent writes an expiring key only if the key does not exist', async () => {
  await using kv = await startKeysCli();
  expect(await kv.out('put', 'k', 'first', '--ttl', '16.1s', '--if-absent')).toMatch(/^ok, revision/);
  expect([...kv.model.leases.values()]).toEqual([16_100]);
  const second = await kv.cli('put', 'k', 'second', '--if-absent');
  expect([second.code, second.stdout]).toEqual([3, expect.stringMatching(/^refused: the value is "first"/)]);
  for (const lease of kv.model.leases.keys()) kv.model.end(lease);
  expect((await kv.cli('get', 'k')).code).toBe(3);
});

it('put refuses a --ttl without a unit, and writes nothing', async () => {
  await using kv = await startKeysCli();
  expect((await kv.cli('put', 'k', 'v', '--ttl', '3600')).code).toBe(2);
  expect((await kv.cli('get', 'k')).code).toBe(3);
});

it('put refuses --ttl together with --lease', async () => {
  await using kv = await startKeysCli();
  expect((await kv.cli('put', 'k', 'v', '--ttl', '1s', '--lease', '1')).code).toBe(2);
});
