import type { Socket } from 'node:net';

import { pauseFor } from '../../../util/pause-for.ts';
import { httpCall } from '../callers/http-call.ts';
import { rawCall } from '../callers/raw-call.ts';
import { allServers, runClients, type Kind, type KindContext } from '../kind.ts';

const MIB = 1_048_576;
const RAW = { 'content-type': 'application/octet-stream' };
const JSON_TYPE = { 'content-type': 'application/json' };
/** Large values go to few keys, so that the store does not grow for ever. */
const KEYS = 16;

/** These clients write values of 1 MiB, 200 at a time. */
export const largePuts: Kind = async (context) => {
  const { leader, tally, random } = context;
  const body = Buffer.alloc(MIB, 'x');
  await runClients(context, 200, async () => {
    tally.count('puts of 1 MiB');
    await httpCall(context, leader, {
      method: 'PUT',
      path: `/v1/kv/greedy%2Flarge-${random.below(KEYS)}`,
      headers: RAW,
      body,
    });
  });
};

/** Bodies that are costly to parse, or too long. */
function hugeBodies(): readonly string[] {
  const members = Array.from({ length: 150_000 }, (_, n) => `"member-${n}":${n}`).join(',');
  return [
    '['.repeat(2 * MIB),
    `${'{"value":'.repeat(100_000)}1${'}'.repeat(100_000)}`,
    `{${members}}`,
    `{"value":"${'\\u0041'.repeat(500_000)}"}`,
    `{"value":"${'x'.repeat(6 * MIB)}"}`,
  ];
}

/** These clients send megabytes of JSON: deeply nested, flat, full of escapes, and too long. */
export const hugeJson: Kind = async (context) => {
  const bodies = hugeBodies();
  await runClients(context, 20, async () => {
    context.tally.count('bodies');
    await httpCall(context, context.leader, {
      method: 'PUT',
      path: '/v1/kv/greedy%2Fjson',
      headers: JSON_TYPE,
      body: context.random.pick(bodies),
    });
  });
};

/** These clients send chunked bodies without a length, some longer than allowed. */
export const chunkedBodies: Kind = async (context) => {
  const piece = Buffer.alloc(MIB / 4, 'x');
  await runClients(context, 60, async () => {
    context.tally.count('bodies');
    await httpCall(context, context.leader, {
      method: 'PUT',
      path: `/v1/kv/greedy%2Fchunked-${context.random.below(KEYS)}`,
      headers: RAW,
      body: Array.from({ length: 1 + context.random.below(20) }, () => piece),
    });
  });
};

/** Sends `text` one byte at a time, until it ends or the connection closes. */
async function drip(text: string, { signal }: KindContext, socket: Socket): Promise<void> {
  for (const byte of text) {
    if (signal.aborted || !socket.writable) return;
    socket.write(byte);
    await pauseFor(50, signal);
  }
}

/** These clients send headers or bodies byte by byte. */
export const slowSenders: Kind = async (context) => {
  const start = 'PUT /v1/kv/greedy%2Fslow HTTP/1.1\r\nHost: localhost\r\n';
  const type = 'Content-Type: application/octet-stream\r\n';
  const head = `${start}${type}Content-Length: 1000000\r\n\r\n`;
  const servers = allServers(context);
  await runClients(context, 150, async (client) => {
    context.tally.count('requests');
    await rawCall(context, context.random.pick(servers).clients, async (socket) => {
      if (client % 2 === 0) await drip(`${start}X-Slow: ${'x'.repeat(100_000)}`, context, socket);
      else {
        socket.write(head);
        await drip('x'.repeat(1_000_000), context, socket);
      }
    });
  });
};

/** These clients abort requests half-way, or do not wait for the response. */
export const abandoned: Kind = async (context) => {
  const { leader, tally, signal } = context;
  const half = Buffer.alloc(MIB / 2, 'x');
  const head = `PUT /v1/kv/greedy%2Fabandoned HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/octet-stream\r\n`;
  await runClients(context, 40, async (client) => {
    tally.count('requests');
    await rawCall(context, leader.clients, async (socket) => {
      const length = client % 2 === 0 ? half.length : MIB;
      socket.write(`${head}Content-Length: ${length}\r\n\r\n`);
      socket.write(half);
      await pauseFor(context.random.below(500), signal);
      socket.destroy();
    });
  });
};
