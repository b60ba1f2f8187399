// The loads that the clients of one API put on a server. Each load resolves with a remark for the report, and leaves
// its connections open for the caller to close.
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { inMib, until } from '@seaworthy/test-support';

export const VALUE = 'v'.repeat(1_000_000);
export const LISTED = { keys: 10_000, value: 'l'.repeat(2_000) };
const MAX_WATCHERS = 700;
/** A key with this suffix is in the range of every watcher of its step. */
export const LONGEST_SUFFIX = 'k'.repeat(MAX_WATCHERS);
/** The server drops clients that do not read after 5 s, and then serves the next clients. */
const UNREAD_MS = 8_000;
const QUIET_MS = 1_500;
/** The threshold is above zero, because idle watches still receive progress notifications. */
const QUIET_BYTES = 65_536;
const TIMEOUT_MS = 240_000;

export const LOADS = {
  /**
   * Either each watcher has its own range, or all watchers have the same range. All of them read at full speed, and
   * must receive the event.
   */
  async 'fan-out'(place) {
    const { watchers, key } = await watchOneKey(place);
    await place.kv.put(key, VALUE);
    return await untilServed(watchers);
  },

  /** All watchers begin at a past revision, as they do after a failover. */
  async 'catch-up'({ open, between, name, kv }) {
    const watchers = await open(between(500, MAX_WATCHERS));
    const { revision } = await kv.put(name + LONGEST_SUFFIX, VALUE);
    for (const [at, watcher] of watchers.entries()) watcher.watch(name + 'k'.repeat(at), revision);
    return await untilServed(watchers);
  },

  async 'unread events'(place) {
    const { watchers, key } = await watchOneKey(place);
    for (const watcher of watchers) watcher.stopReading();
    for (let count = 0; count < 8; count++) await place.kv.put(key, VALUE);
    await delay(UNREAD_MS);
    return `${watchers.length} watchers`;
  },

  async 'unread answers'({ open, between }) {
    const connections = await open(between(300, 400));
    for (const [at, connection] of connections.entries()) {
      connection.stopReading();
      const ask = [
        () => connection.get('large'),
        () => connection.mismatch('large'),
        () => connection.list('list'),
      ];
      for (let count = 0; count < 16; count++) ask[at % ask.length]();
    }
    await delay(UNREAD_MS);
    return `${connections.length} connections with 16 requests each`;
  },

  async 'large answers'({ open, between }) {
    const connections = await open(between(300, 400));
    for (const connection of connections) connection.get('large');
    await untilServed(connections, VALUE.length);
    for (const connection of connections) connection.mismatch('large');
    return `${connections.length} connections read ${inMib(await untilQuiet(connections))}`;
  },

  /** etcd's API answers with all keys, and the other APIs answer with one page. */
  async lists({ open, between, listsAll }) {
    const connections = await open(between(40, 60));
    for (const connection of connections) connection.list('list');
    return await untilServed(connections, listsAll ? LISTED.keys * LISTED.value.length : VALUE.length);
  },

  /**
   * Opens many watches, on a few connections if the API multiplexes them, and otherwise on many connections. Then it
   * causes an event for all watches.
   */
  async 'small objects'({ open, kv, name }) {
    const [{ isMultiplexed }] = await open(1);
    const connections = await open(isMultiplexed ? 100 : 8_000);
    const each = isMultiplexed ? 1_500 : 1;
    for (const connection of connections) {
      for (let count = 0; count < each; count++) connection.watch(name);
      await delay(0);
    }
    await untilQuiet(connections);
    await kv.put(name, LISTED.value);
    await untilQuiet(connections);
    return `${connections.length * each} watches were asked for on ${connections.length} connections`;
  },
};

async function watchOneKey({ open, between, name, metric }) {
  const watchers = await open(between(500, MAX_WATCHERS));
  const prefixes = between(0, 1) === 0 ? 1 : watchers.length;
  const before = await metric('watches');
  for (const [at, watcher] of watchers.entries()) watcher.watch(name + 'k'.repeat(at % prefixes));
  const accept = (watches) => watches >= before + watchers.length;
  await until('the watches to begin', () => metric('watches'), { accept, timeoutMs: TIMEOUT_MS });
  return { watchers, key: name + LONGEST_SUFFIX };
}

async function untilServed(connections, bytes = VALUE.length) {
  const isServed = (one) => one.bytes >= bytes;
  const isOver = () => connections.every((one) => isServed(one) || one.failure !== null) || undefined;
  const details = () => `bytes so far: ${connections.map((one) => one.bytes).join(' ')}`;
  await until(`${bytes} bytes to reach every client`, isOver, { timeoutMs: TIMEOUT_MS, details });
  const failures = connections.filter((one) => !isServed(one)).map(({ failure }) => failure);
  assert.deepEqual(failures, [], 'clients that read were dropped or refused');
  return `all ${connections.length} clients got ${inMib(bytes)}`;
}

/** Waits until hardly any bytes arrive, and resolves with the number of bytes received. */
async function untilQuiet(connections) {
  const sum = () => connections.reduce((total, { bytes }) => total + bytes, 0);
  const isQuiet = async () => {
    const before = sum();
    await delay(QUIET_MS);
    return sum() - before < QUIET_BYTES || undefined;
  };
  await until('the answers to end', isQuiet, { timeoutMs: TIMEOUT_MS });
  return sum();
}
