import { on } from 'node:events';

import * as wire from '@seaworthy/client/wire';
import { codeSpans, ManualPage, withDeadline } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { startTestCluster } from '../../test-cluster/index.ts';

const page = ManualPage.read('internals/formats.md#native-protocol');

interface RawClient extends AsyncDisposable {
  readonly welcome: Buffer;
  send(frame: Buffer): void;
  receive(): Promise<Buffer>;
}

/** Starts a server and connects to it, without using any code of the client library. */
async function connectRaw(): Promise<RawClient> {
  const cluster = await startTestCluster();
  const socket = new WebSocket(`${cluster.endpoints[0]?.replace('http', 'ws')}/v1/native`, 'seaworthy.v1');
  const messages = on(socket, 'message');
  const receive = async (): Promise<Buffer> =>
    ((await withDeadline('a frame of the server', messages.next())).value as [Buffer])[0];
  return {
    welcome: await receive(),
    send: (frame) => socket.send(frame),
    receive,
    async [Symbol.asyncDispose]() {
      socket.terminate();
      await cluster.close();
    },
  };
}

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(/#.*|\s/g, ''), 'hex');

/** Sends a command that is encoded as the manual's page describes, and returns the reply without its item header. */
async function request(
  client: RawClient,
  opcode: number,
  payload: string,
  { keyLength = 0, flags = 0, session = 0, sequence = 0 } = {},
): Promise<Buffer> {
  const command = Buffer.concat([Buffer.alloc(32), hex(payload)]);
  command.writeUInt8(opcode, 0);
  command.writeUInt8(flags, 1);
  command.writeUInt32LE(sequence, 4);
  command.writeDoubleLE(session, 16);
  command.writeUInt32LE(keyLength, 28);
  const frame = Buffer.concat([hex('01 07000000 00000000'), command]);
  frame.writeUInt32LE(command.length, 5);
  client.send(frame);
  return (await client.receive()).subarray(9);
}

/** Reads a table of the page, and maps the names in the last of `columns` to the numbers in the first column. */
function numbersByName(columns: readonly string[]): Record<string, number> {
  const rows = page.rows(...columns);
  return Object.fromEntries(
    rows.flatMap((row) => codeSpans(row[columns.length - 1]).map((name) => [name, Number(row[0])])),
  );
}

describe("the manual's page on the native protocol", () => {
  it.each(['Replies', 'Watches'])(
    'has an example under %s whose bytes match a real exchange with a server',
    async (heading) => {
      await using client = await connectRaw();
      const frames = page
        .section(heading)
        .blocks('hex')
        .flatMap((block) => block.split(/^(?=[<>])/m));
      expect(frames.length).toBeGreaterThan(3);
      for (const frame of frames) {
        const bytes = hex(frame.slice(1));
        if (frame.startsWith('>')) client.send(bytes);
        else expect((await client.receive()).toString('hex')).toBe(bytes.toString('hex'));
      }
    },
  );

  it('lists the frame kinds and opcodes', () => {
    const kinds = page.rows('kind').map(([kind, name]) => [name, Number(codeSpans(kind)[0])]);
    expect(Object.fromEntries(kinds)).toEqual({
      requests: wire.FRAME_REQUESTS,
      forward: wire.FRAME_FORWARD,
      traces: wire.FRAME_TRACES,
      welcome: wire.FRAME_WELCOME,
      replies: wire.FRAME_REPLIES,
    });
    expect(numbersByName(['opcode', 'operation'])).toEqual(wire.OPERATION_NUMBERS);
  });

  it('lists the fields of the welcome', async () => {
    await using client = await connectRaw();
    const listed = page.rows('field').flatMap(([names]) => codeSpans(names));
    const sent = Object.keys(JSON.parse(client.welcome.subarray(1).toString()) as object);
    expect(client.welcome[0]).toBe(0x81);
    expect(listed).toEqual(expect.arrayContaining(sent));
  });

  it('describes sessions, compare-and-set and errors', async () => {
    await using client = await connectRaw();
    const session = (await request(client, 1, '')).readDoubleLE(32);
    const append = (): Promise<Buffer> =>
      request(client, 18, '61 78', { keyLength: 1, session, sequence: 1 });
    expect(await append()).toEqual(await append());
    const mismatch = await request(client, 20, '61 01000000 79 7a', { keyLength: 1, flags: 2 });
    expect([mismatch[1], mismatch.subarray(40).toString()]).toEqual([2, 'x']);
    expect((await request(client, 2, '', { session }))[1]).toBe(1);
    const error = await append();
    expect(error.subarray(0, 4)).toEqual(hex('01000000'));
    expect(JSON.parse(error.subarray(4).toString())).toMatchObject({ code: 'session_expired' });
  });

  it('gives the tag, the fields and the result of every action', async () => {
    await using client = await connectRaw();
    // The encoded fields of each action and of its result. The actions are ordered so that each of them succeeds. Dots
    // are wildcards for the remaining time of a lease.
    const steps: Record<string, readonly [fields: string, result: string]> = {
      put: ['00 0161 0178 00', '00'],
      append: ['01 0161 0179', '01 01 01 01 01 01 00 61 78'],
      get: ['00 02 00 00 00', '01 01 02 01 02 02 00 61 7879 01 00'],
      add: ['016e 00000000000000c0', '00000000000000c0'],
      delete: ['00 01 0161 0162', '01 00'],
      choose: ['00 00 00', '01 00'],
      'choose-first': ['00 00 00', '01 00'],
      grant: ['05 c0cf24', '05 c0cf24 ...... 00'],
      renew: ['05', '05 c0cf24 ...... 00'],
      leases: ['', '01 05'],
      revoke: ['05', '05 c0cf24 ...... 00'],
      lease: ['01 05', '05 00 00 00'],
      'grant-as': ['06 c0cf24 0107', '06 c0cf24 ...... 00'],
      compact: ['02', '02'],
    };
    const rows = page.rows('tag', 'action');
    const resultTags = numbersByName(['tag', 'result']);
    const byte = (value: unknown): string => Number(value).toString(16).padStart(2, '0');
    expect(rows).toHaveLength(Object.keys(steps).length);
    for (const [name, [fields, result]] of Object.entries(steps)) {
      const [tag, , , resultName] = rows.find((row) => row[1] === `\`${name}\``) ?? [];
      const reply = await request(client, 21, `00 01 ${byte(tag)} ${fields} 00`);
      const expected = `^01 ${byte(resultTags[codeSpans(resultName)[0] ?? ''])} ${result}$`.replaceAll(
        ' ',
        '',
      );
      expect(reply.subarray(40).toString('hex'), name).toMatch(new RegExp(expected));
    }
    const unknown = await request(client, 21, `00 01 ${byte(rows.length)} 00`);
    expect(unknown.toString()).toContain('unknown_operation');
  });

  it('gives the correct numbers for the fields and relations of conditions', () => {
    const fields = numbersByName(['number', 'field']);
    const relations = numbersByName(['number', 'field', 'relation']);
    for (const [aspect, field] of Object.entries(fields))
      for (const [relation, number] of Object.entries(relations)) {
        const bytes = Uint8Array.of(1, field, number, 0, 1, 0x61, 0, 0, 0);
        expect(wire.decodeTransaction(bytes).if).toMatchObject([{ aspect, relation }]);
      }
  });
});
