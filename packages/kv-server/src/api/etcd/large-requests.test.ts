import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';

import { DEFAULT_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { startAlone } from '../../testing/server-cluster.ts';

const MAX_KEYS = 300;
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));
const range = (from: string, to: string): object => ({ key: base64(from), range_end: base64(to) });
const put = (key: string, more: object = {}): object => ({ request_put: { key: base64(key), ...more } });
/** A transaction that puts `count` keys, in nested transactions of 50 keys each. */
const puts = (prefix: string, count: number, more: object = {}): object => ({
  success: times(count / 50, (group) => ({
    request_txn: { success: times(50, (at) => put(`${prefix}${group}/${at}`, more)) },
  })),
});

let server: Awaited<ReturnType<typeof startAlone>>;

beforeAll(async () => {
  // With no history retained, the reads that follow a transaction can succeed only because the transaction pins its
  // revision.
  server = await startAlone({
    settings: { ...DEFAULT_SETTINGS, historyBytes: 0, maxTransactionKeys: MAX_KEYS },
  });
  await post('kv/txn', puts('c', MAX_KEYS + 50));
  const compare = [{ ...range('c', 'd'), target: 'VERSION', version: 1 }];
  await until('the settings to hold', async () => (await post('kv/txn', { compare }))['message']);
});

afterAll(() => server.end());

async function post(path: string, body: object): Promise<Record<string, unknown>> {
  const response = await fetch(`${server.clientUrl}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  // Replace long values with their lengths, to keep failure messages readable.
  return JSON.parse(await response.text(), (_, value: unknown) =>
    typeof value === 'string' && value.length > 1_000 ? Buffer.byteLength(value, 'base64') : value,
  ) as Record<string, unknown>;
}

it('a transaction returns answers of any size, and each answer reflects the operations before it', async () => {
  const BYTES = 1_500_000;
  const value = base64('v'.repeat(BYTES));
  for (const key of ['a1', 'a2', 'a3', 'a4', 'a5']) await post('kv/put', { key: base64(key), value });
  const old = (...keys: string[]): object[] => keys.map((key) => ({ key: base64(key), value: BYTES }));
  const gets = times(4, (at) => ({ request_range: { key: base64(`a${at + 1}`), sort_order: at % 3 } }));
  expect(await post('kv/txn', { success: gets })).toMatchObject({
    responses: times(4, (at) => ({ response_range: { count: '1', kvs: old(`a${at + 1}`) } })),
  });
  const success = [
    put('a5', { prev_kv: true }),
    { request_delete_range: { key: base64('a2') } },
    { request_range: { ...range('a2', 'b'), keys_only: true } },
    { request_txn: { success: [{ request_delete_range: { ...range('a1', 'a5'), prev_kv: true } }] } },
  ];
  expect(await post('kv/txn', { success })).toMatchObject({
    responses: [
      { response_put: { prev_kv: { value: BYTES } } },
      { response_delete_range: { deleted: '1' } },
      { response_range: { count: '3', kvs: [{ version: '1' }, { version: '1' }, { version: '2' }] } },
      { response_txn: { responses: [{ response_delete_range: { prev_kvs: old('a1', 'a3', 'a4') } }] } },
    ],
  });
});

it('the server accepts transactions with many operations or deep nesting', async () => {
  expect(await post('kv/txn', puts('w', 1_100))).toMatchObject({ succeeded: true });
  const deep = times(127, () => 0).reduce((inner: object) => ({ success: [{ request_txn: inner }] }), {
    success: [put('deep')],
  });
  expect(await post('kv/txn', deep)).toMatchObject({ succeeded: true });
});

it('when a request exceeds a limit that etcd does not have, the error names the option that sets the limit', async () => {
  const naming = (option: string): object => ({
    code: 3,
    message: expect.stringContaining(option) as string,
  });
  expect(await post('kv/put', { key: base64('k'.repeat(65_536)) })).toHaveProperty('header');
  expect(await post('kv/put', { key: base64('k'.repeat(65_537)) })).toMatchObject(naming('--max-key-bytes'));
  await post('lease/grant', { ID: '-5', TTL: 600 });
  await post('kv/txn', puts('l', MAX_KEYS, { lease: '-5' }));
  expect(await post('kv/range', { key: base64('l0/0') })).toMatchObject({ kvs: [{ lease: '-5' }] });
  expect(await post('kv/put', { key: base64('l'), lease: '-5' })).toMatchObject(
    naming('--max-transaction-keys'),
  );
  await post('kv/put', { key: base64('l') });
  const success = [{ request_delete_range: range('l', 'm') }];
  expect(await post('kv/txn', { success })).toMatchObject(naming('--max-transaction-keys'));
  await post('lease/revoke', { ID: '-5' });
  expect(await post('kv/txn', { success })).toMatchObject({
    responses: [{ response_delete_range: { deleted: '1' } }],
  });
});

it('a descending range returns a single key of the maximum length, even in a very large answer', async () => {
  const key = base64('z'.repeat(65_536));
  await post('kv/put', { key, value: base64('v'.repeat(1_500_000)) });
  const success = times(4, () => ({ request_range: { key, sort_order: 'DESCEND' } }));
  expect(await post('kv/txn', { success })).toMatchObject({
    responses: times(4, () => ({ response_range: { count: '1' } })),
  });
});

it('the server accepts larger transactions if --max-transaction-keys is raised', async () => {
  const compare = times(100, () => ({
    key: 'AQ',
    range_end: 'Ag',
    target: 1,
    result: 3,
    create_revision: 1,
    x: 0,
  }));
  const body = JSON.stringify({ success: times(110, () => ({ request_txn: { compare } })) });
  const send = async (): Promise<string> =>
    await (await fetch(`${server.clientUrl}/v3/kv/txn`, { method: 'POST', body })).text();
  expect(await send()).toContain('--max-transaction-keys');
  const settings = { ...DEFAULT_SETTINGS, maxTransactionKeys: 100_000 };
  const raised = vi.spyOn(KvStateMachine.prototype, 'settings', 'get').mockReturnValue(settings);
  onTestFinished(() => raised.mockRestore());
  expect(await send()).toContain('"succeeded":true');
});

it('the native API names the relevant option when it refuses an oversized key or value', async () => {
  const refusalOf = async (put: string, value: string): Promise<string> => {
    const body = JSON.stringify({ then: [{ put, value }] });
    return await (
      await fetch(`${server.clientUrl}/v1/txn`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      })
    ).text();
  };
  expect(await refusalOf('k'.repeat(65_537), '')).toContain('--max-key-bytes');
  expect(await refusalOf('k', 'v'.repeat(1_600_000))).toContain('--max-value-bytes');
});

it('the server accepts unknown sort options and permissions that cover no key, as release 0.1.0 does', async () => {
  expect(await post('kv/range', { key: base64('c0/0'), sort_order: 7, sort_target: 9 })).toMatchObject({
    count: '1',
  });
  await post('auth/role/add', { name: 'r' });
  for (const perm of [range('b', 'a'), range('a', 'a'), {}, undefined])
    expect(await post('auth/role/grant', { name: 'r', perm })).toHaveProperty('header');
});
