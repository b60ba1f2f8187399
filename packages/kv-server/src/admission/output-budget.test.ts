import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { fakeMemory } from '../testing/fake-memory.ts';
import type { ReadSendQueues } from '../util/send-queues.ts';
import { OutputAccount, SLOW_READER_MS, UNREAD_MS } from './output-account.ts';
import { OutputBudget } from './output-budget.ts';

const MIB = 1_048_576;

async function setUp(count: number, sockets = 0, readQueues?: ReadSendQueues) {
  const clock = new VirtualClock();
  const used = { bytes: 200 * MIB };
  const budget = new OutputBudget(
    clock,
    fakeMemory(clock, { sockets }).headroom,
    () => used.bytes,
    readQueues,
  );
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const connections: { client: Socket; socket: Socket; account: OutputAccount }[] = [];
  while (connections.length < count) {
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => undefined);
    const [socket] = (await once(server, 'connection')) as [Socket];
    connections.push({ client, socket, account: new OutputAccount(socket, budget) });
    socket.on('error', () => undefined);
  }
  onTestFinished(() => {
    for (const { client, socket } of connections) [client, socket].forEach((end) => end.destroy());
    server.close();
  });
  type Connection = (typeof connections)[number];
  return {
    clock,
    budget,
    used,
    connections: connections as [Connection, Connection, Connection, ...Connection[]],
  };
}

it('a full budget admits short answers at once, but makes long answers wait their turn for memory', async () => {
  const { clock, connections } = await setUp(3);
  const [{ account: full }, { account: one }, { account: other }] = connections;
  full.hold(60 * MIB);
  expect([one.admits(100), one.admits(2 * MIB), full.admits(MIB)]).toEqual([true, false, false]);
  const served: unknown[] = [];
  for (const [name, account] of [
    ['one', one],
    ['one', one],
    ['other', other],
  ] as const)
    account.wait(2 * MIB, () => served.push([name, account.admits(2 * MIB)]));
  clock.advance(1_000);
  expect(served).toEqual([]);
  full.hold(-60 * MIB);
  clock.runDeferred();
  expect(served).toEqual([
    ['one', true],
    ['other', true],
    ['one', true],
  ]);
});

it('the budget keeps part of its reserve for short answers, however many long answers ask for memory', async () => {
  const { clock, budget, connections } = await setUp(60);
  const [{ account: full }, { account: bystander }, ...others] = connections;
  full.hold(60 * MIB);
  const admitted = others.filter(({ account }) => account.admits(300_000));
  expect(admitted.length).toBeGreaterThan(10);
  expect(admitted.length).toBeLessThan(40);
  expect(bystander.admits(100_000, 'piece')).toBe(false);
  expect([1, 2, 3].map(() => bystander.admits(100_000))).toEqual([true, true, false]);
  // None of these answers was written.
  clock.advance(1_000);
  expect(budget.reservedBytes).toBe(0);
});

it('the budget admits the long answers of a multiplexed connection one at a time', async () => {
  const { clock, connections } = await setUp(1);
  const [{ account }] = connections;
  let queued = 0;
  account.multiplexer = { fullBytes: MIB, queuedBytes: () => queued };
  const send = (): void => (account.admits(MIB) ? void (queued += MIB) : account.wait(MIB, send));
  for (let count = 0; count < 3; count++) send();
  for (let count = 0; count < 3; count++) {
    clock.advance(1_000);
    expect(queued).toBe(MIB);
    expect([account.admits(100), account.admits(100_000), account.admits(MIB, 'write')]).toEqual([
      true,
      true,
      true,
    ]);
    queued = 0;
    account.resume();
  }
  expect(account.waitsForLink).toBe(false);
});

it('an admitted answer keeps its turn even if it is read from the store in a later tick', async () => {
  const { clock, budget, connections } = await setUp(1);
  const [{ account }] = connections;
  account.multiplexer = { fullBytes: MIB, queuedBytes: () => 0 };
  const releases: (() => void)[] = [];
  for (let count = 0; count < 2; count++) account.wait(MIB, () => releases.push(account.promise(MIB)));
  clock.advance(1_000);
  expect([releases.length, budget.bytes, account.admits(MIB)]).toEqual([1, MIB, false]);
  releases[0]?.();
  clock.runDeferred();
  expect(releases).toHaveLength(2);
});

it('a long answer gets its turn even if short answers keep the connection busy', async () => {
  const { clock, connections } = await setUp(1);
  const [{ account, socket, client }] = connections;
  account.multiplexer = { fullBytes: MIB, queuedBytes: () => MIB };
  expect([account.admits(MIB), account.admits(MIB)]).toEqual([true, false]);
  account.wait(MIB, () => undefined);
  client.resume();
  await new Promise((resolve) => socket.write(Buffer.alloc(2 * MIB), resolve));
  clock.runDeferred();
  expect(account.waitsForLink).toBe(false);
});

it("an account detects a slow reader's progress from the kernel's send queue", async () => {
  const { connections } = await setUp(1);
  const [{ account }] = connections;
  account.isBlocked = true;
  account.refresh(0);
  const unreadMs = [900, 890, 880, 880, 880].map((kib, at) =>
    account.measureUnreadMs(at * 4_000, at * 4_000, { bytesOf: () => kib * 1_024, sockets: 1 }),
  );
  expect(unreadMs).toEqual([0, 0, 0, 4_000, 8_000]);
});

describe.each([
  { sockets: 10, dropsWithinMs: 32_000 },
  { sockets: 100_000, dropsWithinMs: 42_000 },
  { sockets: 1_000_000, dropsWithinMs: 202_000 },
])('on a host with $sockets sockets', ({ sockets, dropsWithinMs }) => {
  /** Sets up two lagging readers. The first reads 200 bytes a second, and the second reads nothing. */
  async function setUpReaders() {
    const table = { lines: 0 };
    const { clock, connections } = await setUp(2, 0, (done) => {
      table.lines += sockets;
      const taken = clock.monotonicNow() / 5;
      done({ bytesOf: (socket) => MIB - (socket === connections[0].socket ? taken : 0), sockets });
    });
    for (const { account } of connections) {
      account.isBlocked = true;
      account.maxUnreadMs = SLOW_READER_MS;
      account.budget.startChecks();
    }
    return { clock, connections, table };
  }

  it("the budget reads a bounded number of lines of the kernel's socket table each second", async () => {
    const { clock, table } = await setUpReaders();
    clock.advance(600_000);
    expect(table.lines - sockets).toBeLessThanOrEqual(600 * 5_001);
  });

  it('the budget disconnects a stalled reader, but keeps a slow reader', async () => {
    const { clock, connections } = await setUpReaders();
    const [slow, stalled] = connections;
    clock.advance(SLOW_READER_MS);
    expect(stalled.socket.destroyed).toBe(false);
    clock.advance(dropsWithinMs - SLOW_READER_MS);
    expect(stalled.socket.destroyed).toBe(true);
    for (let seconds = 0; seconds < 600; seconds++) {
      clock.advance(1_000);
      expect(clock.monotonicNow() - slow.account.progressAt).toBeLessThan(SLOW_READER_MS);
    }
    expect(slow.socket.destroyed).toBe(false);
  });
});

it('the budget does not blame a client for the time that a slow scan of the send queues takes', async () => {
  const readings: Parameters<ReadSendQueues>[0][] = [];
  const { clock, budget, connections } = await setUp(1, 0, (done) => readings.push(done));
  const [{ account, socket }] = connections;
  [account.isBlocked, account.maxUnreadMs] = [true, SLOW_READER_MS];
  budget.startChecks();
  for (const count of [1, 2]) {
    clock.advance(2 * SLOW_READER_MS);
    expect(readings).toHaveLength(count);
    readings.at(-1)?.({ bytesOf: () => MIB, sockets: 1 });
  }
  expect(socket.destroyed).toBe(false);
});

it('the budget applies no limit while the actual memory usage is low', async () => {
  const { clock, used, connections } = await setUp(3);
  const [{ account: slow }, { account: other }] = connections;
  slow.hold(600 * MIB);
  const admitsAt = (mebibytes: number): boolean => {
    used.bytes = mebibytes * MIB;
    clock.advance(1_000);
    return other.admits(2 * MIB);
  };
  expect([admitsAt(60), admitsAt(200)]).toEqual([true, false]);
});

it('a budget that slow readers have filled still serves an active client that has read all its answers', async () => {
  const { clock, connections } = await setUp(3);
  const [slow, silent, asking] = connections;
  slow.account.hold(60 * MIB);
  for (const { client, socket } of [slow, asking]) {
    client.write('request');
    await once(socket, 'data');
  }
  const served: unknown[] = [];
  for (const connection of [slow, silent, asking])
    connection.account.wait(MIB, () => served.push(connection));
  clock.advance(1_000);
  expect(served.map((one) => one === asking)).toEqual([true]);
});

it('the budget frees the bytes of a closed connection, and admits no more long answers for that connection', async () => {
  const { budget, connections } = await setUp(1);
  const [{ socket, account }] = connections;
  account.hold(60 * MIB);
  const woken = new Promise((resolve) => account.wait(MIB, resolve));
  socket.destroy();
  await woken;
  account.hold(-MIB);
  expect([budget.bytes, budget.accounts.size]).toEqual([0, 0]);
  expect([account.admits(100), account.admits(2 * MIB)]).toEqual([true, false]);
  expect(await new Promise((resolve) => account.wait(2 * MIB, resolve))).toBe(false);
});

it('the budget closes connections whose clients do not read, but only while the node is at its limit', async () => {
  const { clock, budget, connections } = await setUp(3, 0, (done) => done({ bytesOf: () => 0, sockets: 3 }));
  const [unread, blocked, busy] = connections;
  const states = (): boolean[] => connections.map(({ socket }) => socket.destroyed);
  const logged: string[] = [];
  budget.onDrop = (message) => logged.push(message);
  const addresses = [unread, blocked].map(({ client }) => `127.0.0.1:${client.localPort}`);
  // Keep the bytes out of the kernel. Its delayed acknowledgement would arrive in real time and count as progress.
  unread.socket.cork();
  unread.socket.write(Buffer.alloc(40 * MIB));
  unread.account.hold(0);
  blocked.account.isBlocked = true;
  blocked.account.hold(MIB);
  clock.advance(2 * UNREAD_MS);
  expect([budget.isOverLimit, states()]).toEqual([false, [false, false, false]]);
  // These bytes wait because the server is slow to write them, which is not the client's fault.
  busy.account.hold(30 * MIB);
  clock.advance(1_000);
  expect(states()).toEqual([true, true, false]);
  expect([budget.drops, logged.map((line) => line.split(': ')[0])]).toEqual([2, addresses]);
});

it('at its limit, the budget closes a connection once the kernel accepts no more of its bytes', async () => {
  const { clock, budget, connections } = await setUp(2);
  const [unread, busy] = connections;
  unread.socket.write(Buffer.alloc(40 * MIB));
  busy.account.hold(30 * MIB);
  await until('the unread connection to be closed', () => {
    clock.advance(1_000);
    return unread.socket.destroyed;
  });
  expect([budget.drops, busy.socket.destroyed]).toEqual([1, false]);
});

it.runIf(process.platform === 'linux')(
  "the budget counts the kernel's send queues if they are charged to the memory limit",
  async () => {
    const { clock, budget, connections } = await setUp(2, 100);
    const [unread, read] = connections;
    read.client.resume();
    for (const { socket } of connections) socket.write(Buffer.alloc(MIB));
    await until('the reader to have all', () => read.client.bytesRead === MIB);
    const onlyUnread = (): boolean => {
      clock.advance(500);
      return budget.bytes <= MIB;
    };
    await until('the queue of the reader to be empty', onlyUnread);
    expect(budget.bytes).toBeGreaterThan(unread.socket.writableLength);
  },
);
