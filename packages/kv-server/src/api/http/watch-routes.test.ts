import {
  encodeCommand,
  encodeTransaction,
  type PlainTransaction,
  toTransaction,
} from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterEach, expect, it } from 'vitest';

import { watchSlots } from '../shared/watch-feed.ts';
import { NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { closeApis, openApis, Peer, type OpenApis } from '../../testing/apis.ts';
import { testClock } from '../../testing/test-clock.ts';

afterEach(closeApis);

/** This many megabytes are more than the socket buffers hold. */
const COUNT = 24;
const MEGABYTE = 'x'.repeat(1_000_000);

async function open(options: Parameters<typeof openApis>[0] = {}): Promise<OpenApis> {
  const settings = { ...INITIAL_SETTINGS, historyBytes: 2 * COUNT * MEGABYTE.length, historyMs: 2 ** 31 };
  const apis = await openApis({ settings, ...options });
  await until('the newest feature level', () => apis.machine.level === NEWEST_LEVEL);
  await until(
    'the settings to be applied',
    () => apis.machine.settings.historyBytes === settings.historyBytes,
  );
  return apis;
}

async function change(
  { service }: OpenApis,
  ...then: PlainTransaction<string>['then'] & object
): Promise<void> {
  const encoding = { key: Buffer.from, value: Buffer.from, scope: new Uint8Array(0) };
  const body = encodeTransaction(toTransaction<string>({ then }, encoding));
  await new Promise((resolve) =>
    service.execute(encodeCommand({ op: 'txn', body }), resolve, { caller: 'trusted' }),
  );
}

/** Sends a watch request. The peer's text holds the raw events, interleaved with the chunk sizes of HTTP. */
function watch(apis: OpenApis, query: string, headers: Record<string, string> = {}): Peer {
  return new Peer(apis).begin('GET', `/v1/watch?${query}`, headers);
}

function eventsIn({ text }: Peer): { id: number; data: unknown }[] {
  const found = text.matchAll(/id: (\d+)\ndata: (.*)\n\n/g);
  return [...found].map(([, id, data]) => ({ id: Number(id), data: JSON.parse(data ?? '') as unknown }));
}

it('a watch groups changes by revision, and resumes right after the last revision received', async () => {
  const apis = await open();
  const all = watch(apis, 'prefix=a&previous=true');
  await all.received('id: 0\n\n');
  expect(all.text).toMatch(/^HTTP\/1\.1 200 .*content-type: text\/event-stream\r\n/is);
  await change(apis, { put: 'a1', value: 'x' }, { put: 'a2', value: 'y' }, { put: 'b', value: '' });
  await change(apis, { put: 'b', value: 'z' });
  await change(apis, { delete: 'a1' });
  await all.until('two events', (peer) => eventsIn(peer).length === 2);
  const history = { encoding: 'utf8', createRevision: 1, modRevision: 1, version: 1 };
  const [a1, a2] = [
    { key: 'a1', value: 'x', ...history },
    { key: 'a2', value: 'y', ...history },
  ];
  const put = { type: 'put', previous: null };
  const events = [
    {
      id: 1,
      data: {
        revision: 1,
        changes: [
          { ...put, ...a1 },
          { ...put, ...a2 },
        ],
      },
    },
    {
      id: 3,
      data: { revision: 3, changes: [{ type: 'delete', key: 'a1', modRevision: 3, previous: a1 }] },
    },
  ];
  expect(eventsIn(all)).toEqual(events);
  for (const [query, headers, expected] of [
    ['prefix=a&previous=true&since=1', {}, events],
    ['prefix=a&previous=true&since=1', { 'last-event-id': '1' }, events.slice(1)],
    ['key=a1&previous=true&since=2', {}, events.slice(1)],
    ['prefix=a&previous=true&only=deletes&since=1', {}, events.slice(1)],
  ] as const) {
    const peer = watch(apis, query, headers);
    await peer.received('id: 3\n');
    expect(eventsIn(peer)).toEqual(expected);
  }
});

it('a watch reports progress even without changes, so that a client can resume later', async () => {
  const apis = await open({ clock: testClock(1_000) });
  const peer = watch(apis, 'key=a');
  await peer.received('id: 0\n\n');
  await change(apis, { put: 'b', value: '' });
  await peer.received('id: 1\n\n');
  expect(eventsIn(peer)).toEqual([]);
});

it('a watch that cannot start or continue reports the oldest available revision', async () => {
  const apis = await open();
  for (const value of '123') await change(apis, { put: 'a', value });
  await change(apis, { compact: 3 });
  const answer = await watch(apis, 'since=1').answer();
  expect(answer).toMatch(/^HTTP\/1\.1 410 .*"code":"compacted","retryable":false,"since":3\}$/s);
  const resumed = watch(apis, 'since=1', { 'last-event-id': '1', connection: 'close' });
  await resumed.ended();
  expect(resumed.text).toMatch(/^HTTP\/1\.1 200 .*event: compacted\ndata: \{.*"since":3\}\n\n/s);
  expect(await watch(apis, 'since=9').answer()).toMatch(/^HTTP\/1\.1 400 .*future_revision/s);
  expect(await watch(apis, 'key=a&prefix=a').answer()).toMatch(/^HTTP\/1\.1 400 .*either/s);
});

it('the server limits the number of open watches, and frees a slot as soon as a connection ends', async () => {
  const apis = await open({ watchers: watchSlots(1) });
  const first = await watch(apis, '').received('id: ');
  expect(await watch(apis, '').answer()).toMatch(/^HTTP\/1\.1 503 .*"busy"/s);
  expect(
    await new Peer(apis).begin('HEAD', '/v1/watch').until('an answer', ({ text }) => text !== ''),
  ).toMatchObject({
    text: expect.stringMatching(/^HTTP\/1\.1 200 /) as string,
  });
  first.socket.destroy();
  await until('a connection to close', () => apis.listener.connections < 3);
  await watch(apis, '').received('id: ');
});

it('a watch reads changes only as fast as its client reads them, and skips none', async () => {
  const apis = await open();
  for (let count = 0; count < COUNT; count++) await change(apis, { put: 'a', value: MEGABYTE });
  const peer = watch(apis, 'since=1');
  peer.socket.pause();
  const asked = (): number => apis.service.requests.get('watch') ?? 0;
  await until('the watch to read again', () => asked() > 1);
  // Other requests are answered meanwhile.
  for (let count = 0; count < 50; count++) await new Peer(apis).begin('GET', '/livez').answer();
  expect(asked()).toBeLessThan(20);
  peer.socket.resume();
  // Check only the length and the end, because searching the whole text after each chunk would take a minute.
  await peer.until(
    'all events',
    ({ text }) => text.length > COUNT * MEGABYTE.length && text.endsWith(']}\n\n\r\n'),
  );
  expect(peer.text.match(/id: \d+\n/g)).toHaveLength(COUNT);
});

it('the server disconnects a watch whose client reads nothing for too long', async () => {
  const apis = await open({ clock: testClock(1_000) });
  for (let count = 0; count < COUNT; count++) await change(apis, { put: 'a', value: MEGABYTE });
  const peer = watch(apis, 'since=1');
  peer.socket.pause();
  await until('1 open connection', () => apis.listener.connections === 1);
  await until('all connections to close', () => apis.listener.connections === 0);
});

it('a watch ends when the server stops', async () => {
  const apis = await open();
  const peer = await watch(apis, '').received('id: ');
  apis.service.refuseNew();
  await peer.until('the last chunk', ({ text }) => text.endsWith('\r\n0\r\n\r\n'));
});

it('a watch stops waiting for changes when its client disconnects', async () => {
  const apis = await open();
  const leaving = watch(apis, 'key=a');
  await until('the watch to wait', () => apis.service.watching === 1);
  leaving.socket.destroy();
  // The timeout must be below the 15 s after which a poll ends by itself.
  await until('the watch to end', () => apis.service.watching === 0, { timeoutMs: 10_000 });
});
