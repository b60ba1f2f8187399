import { SeededRandom } from '@seaworthy/core/testing';

import { httpCall } from '../callers/http-call.ts';
import { rawCall } from '../callers/raw-call.ts';
import { allServers, runClients, type Kind } from '../kind.ts';

/** The maximum key length of the servers under test. The default limit would allow keys that do not fit in a URL. */
export const LONGEST_KEY = 4096;

/** These clients use keys of the maximum length, and longer ones. */
export const longKeys: Kind = async (context) => {
  const lengths = [LONGEST_KEY, LONGEST_KEY + 1, 8 * LONGEST_KEY - 1000];
  await runClients(context, 20, async (client) => {
    context.tally.count('puts');
    const key = String(client % 10).repeat(context.random.pick(lengths));
    const headers = { 'content-type': 'application/octet-stream' };
    await httpCall(context, context.leader, { method: 'PUT', path: `/v1/kv/${key}`, headers, body: 'x' });
  });
};

/** These clients send thousands of headers, or 100 KiB of cookies. */
export const hugeHeaders: Kind = async (context) => {
  const many = Object.fromEntries(Array.from({ length: 1900 }, (_, n) => [`x-${n}`, 'x']));
  const cookie = { cookie: `session=${'x'.repeat(100_000)}` };
  await runClients(context, 20, async (client) => {
    context.tally.count('requests');
    const headers = client % 2 === 0 ? many : cookie;
    await httpCall(context, context.leader, { path: '/v1/status', headers });
  });
};

/** These clients send 100 HTTP requests per connection before reading the first response. */
export const pipelining: Kind = async (context) => {
  const get = 'GET /v1/kv/greedy%2Fpipelining HTTP/1.1\r\nHost: localhost\r\n';
  const requests = `${`${get}\r\n`.repeat(99)}${get}Connection: close\r\n\r\n`;
  await runClients(context, 20, async () => {
    context.tally.count('requests', 100);
    await rawCall(context, context.leader.clients, (socket) => void socket.write(requests));
  });
};

/** The first bytes of clients that mistake the port for another service. */
function openings(): readonly (string | Uint8Array)[] {
  const random = new SeededRandom(1);
  return [
    'GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
    '*1\r\n$4\r\nPING\r\n',
    // The start of a TLS handshake, as from an https URL.
    Uint8Array.of(0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xfc, 0x03, 0x03),
    Uint8Array.from({ length: 100_000 }, () => random.below(256)),
    'GET /v1/native HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n',
  ];
}

/** These clients send TLS, HTTP/2, Redis commands or random bytes to the client port. */
export const wrongProtocol: Kind = async (context) => {
  const words = openings();
  const servers = allServers(context);
  await runClients(context, 30, async () => {
    context.tally.count('connections');
    const { clients } = context.random.pick(servers);
    await rawCall(context, clients, (socket) => void socket.write(context.random.pick(words)));
  });
};

/** These clients send HTTP, TLS, Redis commands or random bytes to the peer port. */
export const wrongPort: Kind = async (context) => {
  const words = openings();
  const servers = allServers(context);
  await runClients(context, 30, async (client) => {
    context.tally.count('connections');
    const { peers } = context.random.pick(servers);
    await rawCall(context, peers, (socket) => {
      socket.write(context.random.pick(words));
      // Half of the clients close at once; the others wait for a response.
      if (client % 2 === 0) socket.end();
    });
  });
};
