import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { gzipSync } from 'node:zlib';

import { until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';
import { MAX_REQUEST_FIELDS } from '../grpc/message-type.ts';
import { ProtoReader } from '../grpc/proto-reader.ts';
import { JsonReader } from '../shared/json-reader.ts';
import { putRequest, txnRequest, watchRequest, type TxnRequest } from './messages.ts';
import { EtcdStore } from './store.ts';
import { checkTxn } from './txn.ts';

const TOO_MANY = 'etcdserver: too many operations in txn request';
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));

let server: Awaited<ReturnType<typeof startAlone>>;
let client: ClientHttp2Session;

beforeAll(async () => {
  server = await startAlone();
  client = connect(server.clientUrl);
});

afterEach(() => void vi.restoreAllMocks());

afterAll(async () => {
  client.destroy();
  await server.end();
});

async function post(path: string, body: string | object): Promise<Record<string, unknown>> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: text });
  return (await response.json()) as Record<string, unknown>;
}

/** Sends one gzipped message. `status` resolves to the status code and its message. */
function call(method: string, message: Buffer, headers: Readonly<Record<string, string>> = {}) {
  const stream = client.request({
    ':method': 'POST',
    ':path': `/etcdserverpb.${method}`,
    'content-type': 'application/grpc',
    'grpc-encoding': 'gzip',
    ...headers,
  });
  const zipped = gzipSync(message);
  const prefix = Buffer.of(1, 0, 0, 0, 0);
  prefix.writeUInt32BE(zipped.length, 1);
  stream.end(Buffer.concat([prefix, zipped]));
  const status = new Promise<string>((resolve) => {
    const hear = ({ 'grpc-status': code, 'grpc-message': text }: IncomingHttpHeaders): void => {
      if (code !== undefined) resolve(`${String(code)} ${String(text)}`.trim());
    };
    stream.on('response', hear).on('trailers', hear).resume();
  });
  return { stream, status };
}

describe('a protobuf request', () => {
  it.each([
    ['conditions', 'KV/Txn', Buffer.alloc(2_000_000, Buffer.of(0x0a, 0)), TOO_MANY],
    ['unknown fields', 'KV/Put', Buffer.alloc(2_000_000, Buffer.of(0x78, 0)), 'more than 65536 fields'],
    [
      'packed filters',
      'Watch/Watch',
      Buffer.concat([Buffer.of(0x0a, 0x84, 0x80, 0x40, 0x2a, 0x80, 0x80, 0x40), Buffer.alloc(2 ** 20)]),
      'more than 65536 fields',
    ],
  ])('with a million %s is refused before they are all decoded', async (_, method, message, text) => {
    const read = vi.spyOn(ProtoReader.prototype, 'varint');
    expect(await call(method, message).status).toMatch(new RegExp(`^3 .*${text}`));
    expect(read.mock.calls.length).toBeLessThanOrEqual(2 * MAX_REQUEST_FIELDS + 2);
  });

  it('counts towards request memory at its decompressed size until it is answered', async () => {
    const { service } = server;
    const handle = service.execute.bind(service);
    let taken = 0;
    vi.spyOn(service, 'execute').mockImplementation((...all) => {
      taken = service.memory.taken;
      handle(...all);
    });
    const put = putRequest.encode({ key: Buffer.from('large'), value: Buffer.alloc(1_000_000) });
    expect(await call('KV/Put', put).status).toBe('0');
    expect(taken).toBeGreaterThan(1_000_000);
    expect(service.memory.taken).toBe(0);
  });
});

describe('a JSON request', () => {
  it('is parsed in a single pass, by the same reader as in the other APIs', async () => {
    const strings = vi.spyOn(JsonReader.prototype, 'string');
    const { error } = await post('kv/range', `{"limit":1234567890123456,"key":"${'\\"'.repeat(500_000)}`);
    expect([error, strings.mock.calls.length]).toEqual([expect.stringContaining('unterminated string'), 3]);
  });

  it('may begin with a byte order mark, and may have a 63-bit limit', async () => {
    await post('kv/put', { key: base64('a') });
    const body = `\ufeff{"key":"${base64('a')}","limit":9223372036854775807}`;
    expect(await post('kv/range', body)).toMatchObject({ count: '1' });
  });
});

describe('a transaction', () => {
  const nested = (groups: number, keyBytes: number): TxnRequest => {
    const key = (name: string): Buffer => Buffer.from(name.padStart(keyBytes, 'k'));
    const group = (number: number) =>
      times(100, (at) =>
        at % 2 === 0
          ? { request_put: { key: key(`${number}/${at}`) } }
          : { request_delete_range: { key: key(`${number}/${at}`) } },
      );
    const success = times(groups, (number) => ({ request_txn: { success: group(number) } }));
    return txnRequest.complete({ success } as object);
  };

  it('that has too many operations in total is refused before its keys are compared', () => {
    const request = nested(100, 8);
    const compare = vi.spyOn(Buffer, 'compare');
    expect(() => checkTxn(request)).toThrow(TOO_MANY);
    expect(compare).not.toHaveBeenCalled();
  });

  it('needs less than twenty times as many key comparisons when its size grows tenfold', () => {
    const [small, large] = [nested(1, 1_000), nested(10, 1_000)].map((request) => {
      const compare = vi.spyOn(Buffer, 'compare').mockClear();
      checkTxn(request);
      return compare.mock.calls.length;
    }) as [number, number];
    expect(small).toBeGreaterThan(0);
    expect(large / small).toBeLessThan(20);
  });

  it('may put the same key twice only in the two branches of one nested transaction', () => {
    const put = { request_put: { key: Buffer.from('b') } };
    const both = { request_txn: { success: [put], failure: [put] } };
    const deleted = (end: string) => ({
      request_delete_range: { key: Buffer.from('a'), range_end: Buffer.from(end) },
    });
    const check =
      (...success: object[]) =>
      (): void =>
        checkTxn(txnRequest.complete({ success }));
    for (const right of [check(both), check(both, deleted('b')), check(put, deleted(''))])
      expect(right).not.toThrow();
    for (const wrong of [check(both, both), check(both, put), check(both, deleted('c'))])
      expect(wrong).toThrow('duplicate key');
  });

  it('gets an error if its ranges return the same keys too many times', async () => {
    const value = base64('x'.repeat(10_000));
    await post('kv/txn', {
      success: times(100, (at) => ({ request_put: { key: base64(`r${at}`), value } })),
    });
    const success = times(128, () => ({ request_range: { key: base64('r'), range_end: base64('s') } }));
    expect(await post('kv/txn', { success })).toMatchObject({ code: 8 });
  });
});

it('the server does not carry out a call whose deadline has passed', async () => {
  const put = putRequest.encode({ key: Buffer.from('late') });
  expect(await call('KV/Put', put, { 'grpc-timeout': '1n' }).status).toBe('4 context deadline exceeded');
  expect(await post('kv/range', { key: base64('late') })).not.toHaveProperty('kvs');
});

it('a watch whose changes cannot be encoded fails without affecting other watches', async () => {
  const key = Buffer.from('watched');
  const { stream, status } = call('Watch/Watch', watchRequest.encode({ create_request: { key } }));
  await new Promise((resolve) => stream.once('data', resolve));
  const body = JSON.stringify({ create_request: { key: key.toString('base64') } });
  const lines = await fetch(`${server.clientUrl}/v3/watch`, { method: 'POST', body });
  await until('two watches', () => server.service.watching, { accept: (found) => found === 2 });
  vi.spyOn(EtcdStore.prototype, 'leaseId').mockImplementation(() => {
    throw new RangeError('no lease id');
  });
  await post('kv/put', { key: key.toString('base64') });
  expect(await status).toMatch(/^13 internal server error/);
  expect(await lines.text()).toContain('"grpc_code":13');
  expect(server.service.watching).toBe(0);
});
