// A node that echoes on TCP and UDP port 7000, and measures its links to other such nodes. Requests and answers are JSON lines.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import process from 'node:process';
import { createInterface } from 'node:readline';

const PORT = 7000;
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;
/** The numbers of the datagrams that arrived, in their order, and how long each took. All nodes share one clock. */
let received = [];
const udp = createSocket({ type: 'udp6', recvBufferSize: 1 << 20 }).bind(PORT);
udp.on('message', (message) => {
  const [number, sentMs] = JSON.parse(message.toString());
  received.push({ number, ms: nowMs() - sentMs });
});
const tcp = createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(PORT);
await Promise.all([once(udp, 'listening'), once(tcp, 'listening')]);

const operations = {
  async send({ to, count, size = 0 }) {
    for (let number = 0; number < count; number++) {
      const message = JSON.stringify([number, nowMs()]).padEnd(size);
      await new Promise((sent) => udp.send(message, PORT, to.includes(':') ? to : `::ffff:${to}`, sent));
    }
  },
  received: () => received,
  forget: () => void (received = []),
  /** The milliseconds until `size` bytes have come back over an open connection. */
  async echo({ to, size }) {
    const socket = connect(PORT, to);
    await once(socket, 'connect');
    const startMs = nowMs();
    socket.write('x'.repeat(size));
    for await (const chunk of socket) if ((size -= chunk.length) === 0) break;
    return nowMs() - startMs;
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const { op, ...options } = JSON.parse(line);
  process.stdout.write(`${JSON.stringify((await operations[op](options)) ?? null)}\nseaworthy-end 0\n`);
}
process.exit(0);
