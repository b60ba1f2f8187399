import { connect, type Socket } from 'node:net';

import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it, vi } from 'vitest';

import { ConnectionLimiter } from '../../admission/connection-limiter.ts';
import { watchSlots } from '../shared/watch-feed.ts';
import type { Semaphore } from '../../admission/semaphore.ts';
import { NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import type { KvServiceOptions } from '../../service/service-options.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { testClock } from '../../testing/test-clock.ts';
import { LineApi } from './line-api.ts';

const cleanUps: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

type Answer = Record<string, unknown>;

/** A client that sends and gets lines. */
class Client {
  readonly socket: Socket;
  text = '';
  hasEnded = false;

  constructor(port: number) {
    this.socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    this.socket.on('data', (piece) => (this.text += piece.toString()));
    this.socket.on('error', () => undefined);
    this.socket.on('end', () => (this.hasEnded = true));
    this.socket.on('close', () => (this.hasEnded = true));
    cleanUps.push(() => void this.socket.destroy());
  }

  get answers(): readonly Answer[] {
    return this.text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Answer);
  }

  send(...requests: (object | string)[]): this {
    const lines = requests.map((each) => (typeof each === 'string' ? each : JSON.stringify(each)));
    this.socket.write(lines.map((line) => `${line}\n`).join(''));
    return this;
  }

  /** Sends the requests, and waits for one answer to each. */
  async ask(...requests: (object | string)[]): Promise<readonly Answer[]> {
    this.text = '';
    this.send(...requests);
    await until(
      `${requests.length} answers`,
      () => this.hasEnded || this.text.split('\n').length > requests.length,
    );
    return this.answers;
  }

  async end(): Promise<readonly Answer[]> {
    await until('the connection to end', () => this.hasEnded);
    return this.answers;
  }
}

async function open(options: Partial<KvServiceOptions> & { limiter?: number; watchers?: Semaphore } = {}) {
  const machine = new KvStateMachine();
  const { clock = testClock(), watchers = watchSlots(4), limiter: maxConnections = 10, ...others } = options;
  const node = new FakeNode(machine, clock);
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: { ...DEFAULT_LIMITS, keyBytes: 32 },
    settings: INITIAL_SETTINGS,
    findUrl: (id) => `http://${id}:7400`,
    ...others,
  });
  service.attach(node);
  const internal: unknown[] = [];
  const limiter = new ConnectionLimiter(clock, maxConnections);
  const api = await LineApi.open({
    listen: { host: '127.0.0.1', port: 0 },
    service,
    clock,
    limiter,
    watchers,
    onInternal: (error) => internal.push(error),
  });
  cleanUps.push(async () => {
    expect(internal).toEqual([]);
    api.closeNow();
    await api.close();
  });
  await until('the newest feature level', () => machine.level === NEWEST_LEVEL);
  const client = (): Client => new Client(api.address.port);
  return { machine, node, service, limiter, api, client };
}

describe('a request line', () => {
  it('with many values waits for memory before it is parsed, after earlier lines were answered', async () => {
    const { client, service } = await open();
    const { parsed, total } = service.memory;
    parsed.tryTake(total);
    const then = Array.from({ length: 100 }, () => ({ get: 'a' }));
    const sender = client().send(
      { op: 'put', key: 'a', value: '1' },
      { op: 'txn', then },
      { op: 'no', then },
    );
    await until('the transaction to wait', () => parsed.waiting === 1 && sender.answers.length === 1);
    parsed.release(total);
    await until('all answers', () => sender.answers.length === 3);
    expect(sender.answers).toMatchObject([{}, { results: { length: 100 } }, { code: 'unknown_operation' }]);
    expect(parsed.taken).toBe(0);
  });

  it('can request each operation', async () => {
    const { client } = await open();
    const history = { createRevision: 1, modRevision: 1, version: 1 };
    const expected: [object, object][] = [
      [
        { op: 'put', key: 'a', value: '1' },
        { succeeded: true, revision: 1 },
      ],
      [
        { op: 'get', key: 'a' },
        { value: '1', encoding: 'utf8', ...history, revision: 1 },
      ],
      [
        { op: 'get', key: 'b', id: 7 },
        { id: 7, code: 'key_not_found', retryable: false },
      ],
      [
        { op: 'append', key: 'a', value: '2' },
        { succeeded: true, revision: 2 },
      ],
      [
        { op: 'cas', key: 'a', expected: '1', value: '3' },
        { succeeded: false, current: { value: '12' } },
      ],
      [
        { op: 'cas', key: 'a', expected: '12', value: '3' },
        { succeeded: true, revision: 3 },
      ],
      [
        { op: 'get', key: 'a', revision: 1 },
        { value: '1', revision: 1 },
      ],
      [
        { op: 'incr', key: 'n', by: 5 },
        { value: 5, revision: 4 },
      ],
      [
        { op: 'grant', ttlMs: 9_000 },
        { lease: 1, ttlMs: 9_000, revision: 4 },
      ],
      [{ op: 'put', key: 'b', value: 'AP8=', encoding: 'base64', lease: 1 }, { revision: 5 }],
      [
        { op: 'lease', lease: 1, keys: true },
        { lease: 1, keys: ['b'] },
      ],
      [
        { op: 'renew', lease: 1 },
        { lease: 1, ttlMs: 9_000 },
      ],
      [{ op: 'leases' }, { leases: [1] }],
      [
        { op: 'list', keysOnly: true, limit: 1, from: 'b', id: 1 },
        {
          items: [{ key: 'b', lease: 1 }],
          next: { op: 'list', keysOnly: true, limit: 1, from: 'n', revision: 5 },
        },
      ],
      [
        { op: 'count', to: 'n' },
        { count: 2, revision: 5 },
      ],
      [
        { op: 'txn', then: [{ get: 'b' }] },
        { results: [{ items: [{ value: 'AP8=', encoding: 'base64' }] }] },
      ],
      [
        { op: 'revoke', lease: 1 },
        { succeeded: true, deleted: 1, revision: 6 },
      ],
      [
        { op: 'delete', key: 'a' },
        { succeeded: true, revision: 7 },
      ],
      [
        { op: 'delete', key: 'a' },
        { succeeded: false, revision: 7 },
      ],
      [
        { op: 'compact', revision: 6 },
        { succeeded: true, since: 6 },
      ],
      [
        { op: 'get', key: 'a', revision: 5 },
        { code: 'compacted', since: 6 },
      ],
    ];
    const answers = await client().ask(...expected.map(([request]) => request));
    expect(answers).toMatchObject(expected.map(([, answer]) => answer));
  });

  it('is answered in order, and sees the effects of earlier lines', async () => {
    const { client, node } = await open();
    const before = node.proposals;
    const requests = Array.from({ length: 600 }, (_, at) =>
      at % 3 === 2 ? { op: 'get', key: 'n', id: at } : { op: 'incr', key: 'n', id: at },
    );
    const answers = await client().ask(...requests);
    expect(answers.map(({ id }) => id)).toEqual(requests.map(({ id }) => id));
    let sum = 0;
    for (const [at, { value }] of answers.entries()) expect(Number(value)).toBe(at % 3 === 2 ? sum : ++sum);
    // Writes that arrived together share log entries.
    expect(node.proposals - before).toBe(200);
  });

  it('that grants, renews or revokes a lease shares a log entry with other writes, in order', async () => {
    const { client, node } = await open();
    const before = node.proposals;
    const [put, show] = [
      { op: 'put', key: 'a', value: '', lease: 7 },
      { op: 'lease', lease: 7, keys: true },
    ];
    const grant = { op: 'grant', lease: 7, ttlMs: 60_000 };
    expect(
      await client().ask(
        grant,
        { op: 'renew', lease: 7 },
        put,
        { op: 'revoke', lease: 7 },
        put,
        grant,
        put,
        show,
        show,
      ),
    ).toMatchObject([
      { lease: 7 },
      { lease: 7, ttlMs: 60_000 },
      { succeeded: true },
      { deleted: 1 },
      { code: 'lease_not_found' },
      { lease: 7 },
      { succeeded: true },
      { keys: ['a'] },
      { keys: ['a'] },
    ]);
    expect(node.proposals - before).toBe(1);
  });

  it('that reads waits for earlier writes that are still being forwarded', async () => {
    const { client, node } = await open();
    const propose = node.propose.bind(node);
    node.propose = (command, respond) => {
      setImmediate(() => setImmediate(() => propose(command, respond)));
    };
    const put = (value: string): object => ({ op: 'put', key: 'a', value });
    const get = { op: 'get', key: 'a' };
    expect(await client().ask(put('1'), get, put('2'), get)).toMatchObject([
      { revision: 1 },
      { value: '1' },
      { revision: 2 },
      { value: '2' },
    ]);
  });

  it('can request the next page of a list whose keys are not UTF-8', async () => {
    const { client } = await open();
    const list = { op: 'list', limit: 1, keyEncoding: 'base64', prefix: '' };
    const put = { op: 'put', keyEncoding: 'base64', value: '' };
    const [, , first] = await client().ask({ ...put, key: 'YQ==' }, { ...put, key: '/w==' }, { ...list });
    const [second] = await client().ask(first?.['next'] as object);
    expect(second).toMatchObject({ items: [{ key: '/w==' }], next: null, revision: 2 });
  });

  it.each<[string, string, object]>([
    ['no operation', '{}', { code: 'unknown_operation' }],
    ['an unknown one', '{"op":"gte","id":"x"}', { id: 'x', code: 'unknown_operation' }],
    ['an unknown field', '{"op":"get","key":"a","x":1}', { code: 'invalid_request' }],
    [
      'a missing field',
      '{"op":"put","key":"a"}',
      { code: 'invalid_request', error: expect.stringMatching(/^put: value/) as string },
    ],
    ['half an object', '{"op":"get"', { code: 'invalid_request' }],
    ['a strange id', '{"op":"get","key":"a","id":{}}', { code: 'invalid_request' }],
    ['a long key', `{"op":"get","key":"${'k'.repeat(33)}"}`, { code: 'key_too_long' }],
    ['a reversed range', '{"op":"list","from":"b","to":"a"}', { code: 'invalid_request' }],
    ['an unknown watch', '{"op":"unwatch","watch":5}', { succeeded: false }],
  ])('gets an answer and does not block the next line: %s', async (_, line, expected) => {
    const { client } = await open();
    const peer = client().send(line, '', ' \r', '{"op":"count"}\r');
    await until('2 answers', () => peer.answers.length === 2);
    expect(peer.answers).toMatchObject([expected, { count: 0 }]);
  });

  it('may be long', async () => {
    const { client, service } = await open();
    const value = 'ü'.repeat(500_000);
    const peer = client();
    const [written, read, next] = await peer.ask(
      { op: 'put', key: 'a', value },
      { op: 'get', key: 'a' },
      { op: 'count' },
    );
    expect([written?.['revision'], read?.['value'] === value, next?.['count']]).toEqual([1, true, 1]);
    await peer.ask({ op: 'count' });
    expect(service.memory.taken).toBe(0);
  });
});

describe('a connection', () => {
  it.each<[string, string, string]>([
    ['no JSON object', 'POST / HTTP/1.1', 'invalid_request'],
    ['a longer line than any may be', `{"op":"${'x'.repeat(5_000_000)}`, 'frame_too_large'],
  ])('is closed after it receives %s', async (_, line, code) => {
    const { client, machine } = await open();
    const put = { op: 'put', key: 'a', value: '' };
    const answers = await client().send(put, line, put, put).end();
    expect(answers).toMatchObject([{ revision: 1 }, { code }]);
    expect(machine.revision).toBe(1);
  });

  it('that the client has half-closed still gets all its answers', async () => {
    const { client, node } = await open();
    const peer = client().send({ op: 'put', key: 'a', value: '1' });
    node.held = true;
    // The last line has no line feed, as when it comes from `printf`.
    peer.socket.end('{"op":"get","key":"a"}');
    await until('the request to be sent and held', () => node.held && peer.socket.writableFinished);
    node.release();
    expect(await peer.end()).toMatchObject([{ revision: 1 }, { value: '1' }]);
  });

  it('counts toward the connection limit, and gets an error if it exceeds that limit', async () => {
    const { client, api } = await open({ limiter: 1 });
    await client().ask({ op: 'count' });
    expect(await client().end()).toMatchObject([{ code: 'busy', retryable: true }]);
    expect(api.turnedAway).toBe(1);
  });

  it('is closed if its client reads nothing', async () => {
    const { client, limiter } = await open({ clock: testClock(1_000) });
    const peer = client();
    await peer.ask({ op: 'put', key: 'a', value: 'x'.repeat(1_000_000) });
    peer.socket.pause();
    peer.send(...Array.from({ length: 40 }, () => ({ op: 'get', key: 'a' })));
    await until('all connections to be released', () => limiter.taken === 0);
  });

  it('to a follower has its writes forwarded to the leader', async () => {
    const { client, api, node, service } = await open();
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    const peer = client();
    expect(await peer.ask({ op: 'put', key: 'a', value: '' }, { op: 'watch' })).toMatchObject([
      { revision: 1 },
      { watch: 1 },
    ]);
    service.refuseNew();
    await api.close();
    expect(await peer.end()).toMatchObject([
      {},
      {},
      { watch: 1, code: 'shutting_down', retryable: true },
      { code: 'shutting_down', retryable: true },
    ]);
  });

  it('is subject to the same rate limits as all other clients', async () => {
    const { client } = await open({ rates: { requestsEach: 0.0001, burstMs: 1 } });
    const [, refused] = await client().ask({ op: 'count' }, { op: 'count', id: 2 });
    expect(refused).toMatchObject({ id: 2, code: 'busy', retryAfterMs: expect.any(Number) as number });
  });
});

describe('a watch', () => {
  it('sends changes between responses until the client ends it', async () => {
    const { client } = await open();
    const [watcher, writer] = [client(), client()];
    expect(await watcher.ask({ op: 'watch', prefix: 'a', previous: true, id: 1 })).toEqual([
      { id: 1, watch: 1, since: 1 },
    ]);
    await writer.ask({ op: 'put', key: 'a', value: 'x' }, { op: 'put', key: 'b', value: 'x' });
    await until('2 answers', () => watcher.answers.length === 2);
    const item = { key: 'a', value: 'x', encoding: 'utf8', createRevision: 1, modRevision: 1, version: 1 };
    expect(watcher.answers[1]).toEqual({
      watch: 1,
      revision: 1,
      changes: [{ type: 'put', ...item, previous: null }],
    });
    expect(await watcher.ask({ op: 'unwatch', watch: 1 })).toEqual([{ succeeded: true }]);
    await writer.ask({ op: 'put', key: 'a', value: 'y' });
    await watcher.ask({ op: 'watch', key: 'a', since: 1 }, { op: 'count' });
    await until('4 answers', () => watcher.answers.length === 4);
    expect(watcher.answers.find(({ count }) => count === 2)).toBeDefined();
    expect(watcher.answers.filter(({ watch }) => watch === 2)).toMatchObject([
      { since: 1 },
      { revision: 1 },
      { revision: 3 },
    ]);
  });

  it('continues if the client closes only its sending side', async () => {
    const { client } = await open();
    const all = client();
    expect(await all.ask(...Array.from({ length: 5 }, () => ({ op: 'watch' })))).toMatchObject([
      ...[1, 2, 3, 4].map((watch) => ({ watch })),
      { code: 'busy' },
    ]);
    all.socket.end();
    const writer = client();
    await writer.ask({ op: 'put', key: 'a', value: 'x' });
    await until('9 answers', () => all.answers.length === 9);
    all.socket.destroy();
    await until('the connection to end', () => all.hasEnded);
    // The server notices that the client is gone only when it sends something.
    const again = [{ op: 'put', key: 'a', value: 'y' }, { op: 'watch' }];
    const answers = await until('a watch to be admitted', () => writer.ask(...again), {
      accept: ([, watch]) => watch?.['code'] !== 'busy',
    });
    expect(answers[1]).toMatchObject({ watch: 1 });
  });

  it('cannot begin at a compacted or future revision', async () => {
    const { client } = await open();
    const put = (value: string): object => ({ op: 'put', key: 'a', value });
    const answers = await client().ask(
      put('1'),
      put('2'),
      { op: 'compact', revision: 2 },
      { op: 'watch', since: 1 },
      { op: 'watch', since: 9 },
    );
    expect(answers.slice(3)).toMatchObject([{ code: 'compacted', since: 2 }, { code: 'future_revision' }]);
  });
});

it('frees its slot if its client disconnects while the watch is starting', async () => {
  const watchers = watchSlots();
  const leave = vi.fn();
  const enter = vi.spyOn(watchers, 'enter').mockReturnValue(leave);
  const { client, node, limiter } = await open({ watchers });
  node.held = true;
  const leaving = client().send({ op: 'watch', key: 'a' });
  await until('the connection to be admitted', () => enter.mock.calls.length > 0);
  leaving.socket.resetAndDestroy();
  await until('all connections to be released', () => limiter.taken === 0);
  expect(leave).not.toHaveBeenCalled();
  node.release();
  await until('the connection to be released', () => leave.mock.calls.length > 0);
});

it('stops waiting for changes when it is ended or its client disconnects', async () => {
  const { client, service } = await open();
  const leaving = client().send({ op: 'watch', key: 'a' }).send({ op: 'watch', key: 'b' });
  const watching = (count: number) =>
    until(`${count} watches`, () => service.watching === count, { timeoutMs: 10_000 });
  await watching(2);
  leaving.send({ op: 'unwatch', watch: 1 });
  await watching(1);
  leaving.socket.resetAndDestroy();
  await watching(0);
});
