import { connect, createServer, type AddressInfo, type Server } from 'node:net';

import { logIndex, term, type Message, type TransportHandler } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { turnClock } from '../turn-clock.test.support.ts';
import { A, B, SocketWorld } from '../testing/socket-world.test.support.ts';
import type { WebSocketTransport } from '../web-socket-transport.ts';

const OFFER = {
  term: term(1),
  meta: { index: logIndex(1), term: term(1), id: 's1', configuration: configuration([A, B]) },
};

/** The proxy looks for this marker, and corrupts the byte after it. */
const MARK = Buffer.from('here:');

let world: SocketWorld;
let proxy: Server;
let altered: number;
let a: WebSocketTransport;
let heard: Message[];
let stored: Buffer[];

/**
 * Starts two nodes with a proxy between them, which flips a bit after each of the first few markers that it forwards.
 */
beforeEach(async () => {
  world = new SocketWorld({ clock: turnClock, limits: { minBackoffMs: 5, maxBackoffMs: 20 } });
  [heard, stored, altered] = [[], [], 0];
  const atB: TransportHandler = {
    onMessage: (_from, message) => void heard.push(message),
    onSnapshotOffer: () => Promise.resolve(0),
    onSnapshot: async (_from, _offer, _offset, chunks) => {
      const all: Uint8Array[] = [];
      for await (const chunk of chunks) all.push(chunk);
      stored.push(Buffer.concat(all));
    },
    onUnreachable: () => undefined,
  };
  const b = await world.start(B, atB);
  const { port } = b.address();
  proxy = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    near.on('data', (bytes: Buffer) => {
      const at = altered < 3 ? bytes.indexOf(MARK) : -1;
      if (at !== -1) {
        altered++;
        const place = at + MARK.byteLength;
        bytes.writeUInt8(bytes.readUInt8(place) ^ 0x10, place);
      }
      far.write(bytes);
    });
    far.pipe(near);
    for (const socket of [near, far]) socket.on('error', () => undefined).on('close', () => near.destroy());
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  a = world.create(A);
  await world.join(A, a, { ...atB, onMessage: () => undefined });
  a.setPeer(B, `127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  const isThere = (): boolean =>
    a.links().some(({ state, address }) => state === 'open' && address === a.addressOf(B));
  await until('the connection through the proxy', isThere);
});

afterEach(async () => {
  await world.close();
  await new Promise((resolve) => proxy.close(resolve));
});

describe('data that the network corrupts', () => {
  it('are not delivered as a message', async () => {
    const data = Buffer.from('here:abc');
    const entries = [{ index: logIndex(1), term: term(1), kind: 'command' as const, data }];
    const previous = { index: logIndex(0), term: term(0) };
    const commit = logIndex(0);
    await until('the message as it was sent', () => {
      a.send(B, { type: 'append-request', term: term(1), previous, entries, commit, round: 0 });
      return heard.length > 0;
    });
    expect(altered).toBe(3);
    for (const message of heard)
      expect('entries' in message && Buffer.from(message.entries[0]?.data ?? []).toString()).toBe('here:abc');
    expect(world.warnings.some(({ message }) => message.includes('corrupted in transit'))).toBe(true);
  });

  it('are not stored as a snapshot', async () => {
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield await Promise.resolve(Buffer.from('here:abc'));
    }
    for (let attempt = 0; attempt < 3; attempt++)
      await expect(a.sendSnapshot(B, OFFER, chunks)).rejects.toMatchObject({ code: 'bad_frame' });
    await a.sendSnapshot(B, OFFER, chunks);
    expect(stored.map(String)).toEqual(['here:abc']);
  });
});
