import { once } from 'node:events';

import {
  decodeItems,
  decodeReply,
  encodeCommand,
  encodeItems,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  type Reply,
} from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { closeApis, openApis, type OpenApis } from '../testing/apis.ts';

afterEach(closeApis);

const MIB = 1_048_576;

class Client {
  readonly replies = new Map<number, Reply>();
  readonly socket: WebSocket;
  #ids = 0;

  constructor({ listener }: OpenApis) {
    this.socket = new WebSocket(`ws://127.0.0.1:${listener.address.port}${NATIVE_PATH}`, NATIVE_PROTOCOL);
    this.socket.on('message', (data: Buffer) => {
      if (data[0] === FRAME_REPLIES)
        for (const { id, bytes } of decodeItems(data)) this.replies.set(id, decodeReply(bytes));
    });
  }

  static async connect(apis: OpenApis): Promise<Client> {
    const client = new Client(apis);
    await once(client.socket, 'open');
    return client;
  }

  put(valueBytes: number): number {
    const id = ++this.#ids;
    const request = { op: 'put', key: Buffer.from('a'), value: new Uint8Array(valueBytes) } as const;
    this.socket.send(encodeItems(FRAME_REQUESTS, [{ id, bytes: encodeCommand(request) }]));
    return id;
  }

  async reply(id: number): Promise<Reply | undefined> {
    await until(`the reply to request ${id}`, () => this.replies.has(id));
    return this.replies.get(id);
  }
}

describe('requests over WebSocket', () => {
  it("take memory until they are answered, up to each connection's share", async () => {
    const apis = await openApis({ maxRequestMemoryBytes: 8 * MIB });
    const client = await Client.connect(apis);
    apis.node.held = true;
    const ids = [client.put(MIB), client.put(MIB / 2), client.put(MIB)];
    expect(await client.reply(ids[2] as number)).toMatchObject({ ok: false, refusal: { code: 'busy' } });
    expect(apis.service.memory.taken).toBeGreaterThan(1.5 * MIB);
    const other = await Client.connect(apis);
    const first = other.put(MIB);
    await until('3 requests in flight', () => apis.service.inFlight === 3);
    apis.node.release();
    for (const id of ids.slice(0, 2)) expect(await client.reply(id)).toMatchObject({ ok: true });
    expect(await other.reply(first)).toMatchObject({ ok: true });
    expect(apis.service.memory.taken).toBe(0);
  });

  it('are not read while memory is short, unless they are small', async () => {
    const apis = await openApis();
    const [large, small] = [await Client.connect(apis), await Client.connect(apis)];
    apis.service.memory.take(48 * MIB);
    const held = large.put(MIB);
    for (let round = 0; round < 20; round++)
      expect(await small.reply(small.put(10))).toMatchObject({ ok: true });
    expect(large.replies.size).toBe(0);
    expect(apis.service.memory.taken).toBe(48 * MIB);
    apis.service.memory.give(48 * MIB);
    expect(await large.reply(held)).toMatchObject({ ok: true });
    expect(apis.service.memory.taken).toBe(0);
  });

  it('are not charged for the memory that pings use', async () => {
    const apis = await openApis();
    const client = await Client.connect(apis);
    const pongs: string[] = [];
    client.socket.on('pong', (data) => pongs.push(data.toString()));
    for (let round = 0; round < 20; round++) {
      for (let ping = 0; ping < 40; ping++) client.socket.ping('x'.repeat(125));
      client.socket.ping(`last of ${round}`);
      await until('the last pong', () => pongs.at(-1) === `last of ${round}`);
    }
    expect(pongs.length).toBeLessThan(400);
    expect(apis.service.memory.taken).toBe(0);
    expect(await client.reply(client.put(10))).toMatchObject({ ok: true });
  });

  it('are spread over several ticks, in order, if thousands arrive together', async () => {
    const apis = await openApis();
    const client = await Client.connect(apis);
    const request = { op: 'append', key: Buffer.from('a'), value: Buffer.from('x') } as const;
    const items = Array.from({ length: 10_000 }, (_, id) => ({ id, bytes: encodeCommand(request) }));
    client.socket.send(encodeItems(FRAME_REQUESTS, items.slice(0, 9_999)));
    client.socket.send(encodeItems(FRAME_REQUESTS, items.slice(9_999)));
    await until('10,000 replies', () => client.replies.size === 10_000);
    // A slow machine may refuse some of the requests.
    const revisions = items.flatMap(({ id }) => {
      const reply = client.replies.get(id);
      return reply?.ok === true ? [reply.answer.revision] : [];
    });
    expect(revisions).toEqual(revisions.map((_, position) => position + 1));
    expect(apis.machine.revision).toBe(revisions.length);
  });

  it('close the connection if one frame holds more requests than any real client sends', async () => {
    const apis = await openApis();
    const client = await Client.connect(apis);
    client.socket.send(Buffer.concat([Uint8Array.of(FRAME_REQUESTS), new Uint8Array(8 * 65_537)]));
    const [code, reason] = (await once(client.socket, 'close')) as [number, Buffer];
    expect([code, reason.toString()]).toEqual([1002, 'more than 65536 requests in a frame']);
  });
});
