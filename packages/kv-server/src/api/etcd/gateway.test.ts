import { get, type IncomingMessage } from 'node:http';

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

import { isAccessCommand } from '../../machine/access/changes.ts';
import { startAlone } from '../../testing/server-cluster.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe("etcd's JSON gateway", () => {
  let server: Awaited<ReturnType<typeof startAlone>>;

  beforeAll(async () => {
    server = await startAlone();
  });

  afterAll(async () => {
    await server.end();
  });

  const post = async (path: string, body: string): Promise<{ status: number; body: unknown }> => {
    const response = await fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body });
    return { status: response.status, body: await response.json() };
  };

  it('accepts field names in camelCase and snake_case, and reads 64-bit numbers without rounding', async () => {
    const put = { key: base64('k'), value: base64('x'.repeat(300_000)), prevKv: true };
    expect(await post('kv/put', JSON.stringify(put))).toMatchObject({
      status: 200,
      body: { header: { revision: '2' } },
    });
    expect(await post('kv/range', `{"key": "${base64('k')}", "keys_only": true}`)).toMatchObject({
      body: { count: '1' },
    });
    const { body } = await post('cluster/member/list', '');
    const [member] = (body as { members: { ID: string }[] }).members;
    expect(BigInt(member?.ID ?? 0) > 2n ** 53n).toBe(true);
    // A number that JSON.parse would round.
    expect(await post('cluster/member/promote', `{"ID": ${member?.ID}}`)).toMatchObject({
      status: 400,
      body: { error: 'etcdserver: can only promote a learner member' },
    });
  });

  it.each([
    ['kv/put', '{', 400],
    ['kv/put', '[]', 400],
    ['kv/put', '{"key": "?"}', 400],
    ['kv/range', '{"key": 1}', 400],
    ['kv/range', '{}', 400],
    ['kv/put', '{"key": "YQ="}', 400],
    ['kv/put', '{"key": "YQ"} {"key": "Yg"}', 400],
    ['auth/role/grant', '{"name": "r"}', 400],
    ['maintenance/downgrade', '{"version": "3.5"}', 400],
    ['kv/txn', `{"success": [${'{},'.repeat(40_000)}{}]}`, 400],
    ['kv/txn', `${'{"success":[{"request_txn":'.repeat(200)}{}${'}]}'.repeat(200)}`, 400],
    ['lease/revoke', '{"ID": "5"}', 404],
    ['lease/grant', '{"ID": 9223372036854775808, "TTL": 5}', 400],
    ['lease/revoke', '{"ID": 9007199254740993}', 404],
    ['election/leader', `{"name": "${base64('e')}"}`, 500],
  ])('refuses a request to %s with the body %s', async (path, body, status) => {
    expect(await post(path, body)).toMatchObject({ status, body: { error: expect.any(String) as string } });
  });

  it('accepts 63-bit lease ids that clients choose, both as numbers and as strings', async () => {
    const ID = '8934567890123456789';
    const put = { key: base64('leased'), value: base64('v'), lease: ID };
    expect(await post('lease/grant', `{"ID": ${ID}, "TTL": 50}`)).toMatchObject({ body: { ID, TTL: '50' } });
    expect(await post('lease/grant', `{"ID": "${ID}", "TTL": 50}`)).toMatchObject({
      status: 400,
      body: { code: 9 },
    });
    expect(await post('kv/put', JSON.stringify(put))).toMatchObject({ status: 200 });
    expect(await post('kv/range', JSON.stringify({ key: put.key }))).toMatchObject({
      body: { kvs: [{ lease: ID }] },
    });
    expect(await post('lease/leases', '')).toMatchObject({ body: { leases: [{ ID }] } });
    expect(await post('lease/keepalive', `{"ID": ${ID}}`)).toMatchObject({
      body: { result: { ID, TTL: '50' } },
    });
    expect(await post('lease/timetolive', `{"ID": ${ID}, "keys": true}`)).toMatchObject({
      body: { ID, grantedTTL: '50', keys: [put.key] },
    });
    const isOn = { key: put.key, target: 'LEASE', lease: ID };
    expect(await post('kv/txn', JSON.stringify({ compare: [isOn] }))).toMatchObject({
      body: { succeeded: true },
    });
    const revoked = await post('lease/revoke', `{"ID": ${ID}}`);
    expect(revoked).toMatchObject({ status: 200 });
    expect(await post('kv/range', JSON.stringify({ key: put.key }))).not.toHaveProperty('body.kvs');
    // A historical read still returns the long id of the revoked lease.
    const { revision } = (revoked.body as { header: { revision: string } }).header;
    const before = { key: put.key, revision: String(Number(revision) - 1) };
    expect(await post('kv/range', JSON.stringify(before))).toMatchObject({ body: { kvs: [{ lease: ID }] } });
  });

  it('streams changes line by line', async () => {
    const end = new AbortController();
    const create = { create_request: { key: base64('w') } };
    const { body } = await fetch(`${server.clientUrl}/v3/watch`, {
      method: 'POST',
      body: JSON.stringify(create),
      signal: end.signal,
    });
    const lines: string[] = [];
    for await (const piece of body as unknown as AsyncIterable<Uint8Array>) {
      lines.push(...Buffer.from(piece).toString().trim().split('\n'));
      if (lines.length === 1) await post('kv/put', JSON.stringify({ key: base64('w') }));
      else break;
    }
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { result: { created: true } },
      { result: { events: [{ kv: { key: base64('w') } }] } },
    ]);
  });

  it('serves GET only for the health and version paths', async () => {
    expect(await (await fetch(`${server.clientUrl}/health`)).json()).toEqual({ health: 'true' });
    expect(await (await fetch(`${server.clientUrl}/version`)).json()).toMatchObject({ etcdcluster: '3.6.0' });
    expect((await fetch(`${server.clientUrl}/v3/kv/put`)).status).toBe(405);
  });

  it('keeps idle connections open', async () => {
    const response = await new Promise<IncomingMessage>((resolve) =>
      get(`${server.clientUrl}/version`, resolve),
    );
    response.resume();
    // If Node.js had a keep-alive timeout, it would announce the timeout in this header.
    expect([response.headers.connection, response.headers['keep-alive']]).toEqual(['keep-alive', undefined]);
  });

  it('accepts unusual but valid input, such as base64 without padding', async () => {
    await post('kv/put', '{"key": "YQ", "value": "-_8"}');
    expect(await post('kv/range', '{"key": "YQ==", "limit": "1e1", "sort_order": "unknown"}')).toMatchObject({
      body: { kvs: [{ value: '+/8=' }] },
    });
    const renewals = await fetch(`${server.clientUrl}/v3/lease/keepalive`, {
      method: 'POST',
      body: '{"ID":1} {"ID":2}',
    });
    expect((await renewals.text()).match(/"ID":"\d"/g)).toEqual(['"ID":"1"', '"ID":"2"']);
  });

  it('returns the fields of etcd 3.6', async () => {
    expect(await post('maintenance/status', '')).toMatchObject({
      body: { version: '3.6.6', storageVersion: '3.6.0', downgradeInfo: {} },
    });
    expect(await post('maintenance/hashkv', '{"revision": 1}')).toMatchObject({
      body: { hash_revision: '1', compact_revision: '-1' },
    });
    expect(await post('cluster/member/list', '{"linearizable": true}')).toHaveProperty(
      'body.members.length',
      1,
    );
  });

  it('reports an alarm through every API and the relevant health paths until the alarm is disarmed', async () => {
    const alarm = { memberID: '18446744073709551615', alarm: 'CORRUPT' };
    const paths = [
      '/health',
      '/readyz',
      '/readyz/data_corruption',
      '/health?exclude=CORRUPT',
      '/readyz?exclude=data_corruption',
      '/readyz/linearizable_read',
      '/livez',
    ];
    const statuses = (): Promise<number[]> =>
      Promise.all(paths.map(async (path) => (await fetch(server.clientUrl + path)).status));
    await post('maintenance/alarm', JSON.stringify({ action: 'ACTIVATE', ...alarm }));
    expect(await post('maintenance/alarm', '')).toMatchObject({ body: { alarms: [alarm] } });
    expect(await post('kv/put', '{"key": "YQ"}')).toMatchObject({
      body: { code: 15, message: 'etcdserver: corrupt cluster' },
    });
    const deleted = await fetch(`${server.clientUrl}/v1/kv/a`, { method: 'DELETE' });
    expect(await deleted.json()).toMatchObject({ code: 'store_corrupt' });
    expect(await statuses()).toEqual([503, 503, 503, 200, 200, 200, 200]);
    await post('maintenance/alarm', JSON.stringify({ action: 'DEACTIVATE', ...alarm }));
    expect(await post('kv/put', '{"key": "YQ"}')).toMatchObject({ status: 200 });
    expect(await statuses()).toEqual(paths.map(() => 200));
  });

  it('returns a multi-page range as it was at that point in its transaction', async () => {
    const value = base64('x'.repeat(600_000));
    for (const key of ['q1', 'q2', 'q3', 'q5'])
      await post('kv/put', JSON.stringify({ key: base64(key), value }));
    const all = { request_range: { key: base64('q'), range_end: base64('r') } };
    const success = [
      all,
      { request_put: { key: base64('q4') } },
      { request_delete_range: { key: base64('q3') } },
      all,
      { request_delete_range: { key: base64('q5') } },
      all,
    ];
    const { body } = await post('kv/txn', JSON.stringify({ success }));
    const { responses } = body as {
      responses: { response_range?: { count: string; kvs: { key: string }[] } }[];
    };
    const seen = responses.flatMap(({ response_range }) => response_range ?? []);
    expect(seen.map(({ count, kvs }) => `${count}: ${kvs.map(({ key }) => atob(key)).join()}`)).toEqual([
      '4: q1,q2,q3,q5',
      '4: q1,q2,q4,q5',
      '3: q1,q2,q4',
    ]);
  });

  it.each([
    ['role/delete', { role: '' }],
    ['user/delete', { name: '' }],
    ['role/add', { name: 'x'.repeat(129) }],
  ])('refuses an invalid name for %s without proposing it to the log', async (path, request) => {
    const propose = vi.spyOn(server.node as NonNullable<typeof server.node>, 'propose');
    const { status, body } = await post(`auth/${path}`, JSON.stringify(request));
    expect([status, JSON.stringify(body)]).toEqual([400, expect.stringContaining('name: Too')]);
    expect(propose.mock.calls.filter(([command]) => isAccessCommand(command))).toEqual([]);
    propose.mockRestore();
  });
});
