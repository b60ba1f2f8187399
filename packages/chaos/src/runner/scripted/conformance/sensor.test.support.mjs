// A sensor is a node that reports the effects that it observes. Its argument is the JSON object { dataDir, http,
// listen, peers }. Addresses have the form `host:port`, and each peer has one address in each network. Without an
// argument, it runs as a program for Maelstrom.
import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import process from 'node:process';
import { createInterface } from 'node:readline';

import { readWallClocks } from './clocks.test.support.mjs';

const { dataDir = '.', http, listen, peers } = JSON.parse(process.argv[2] ?? '{}');
const boot = randomUUID();
const arrivals = [];
const udp = createSocket('udp4');
const ignore = () => undefined;
const portAndHost = (address) => [Number(address.split(':')[1]), address.split(':')[0]];
const arrive = ({ sentMs, ...message }) => arrivals.push({ ...message, ms: Date.now() - sentMs });
const print = (dest, body) => process.stdout.write(`${JSON.stringify({ src: id, dest, body })}\n`);
const resolve = async (address) => (await lookup(portAndHost(address)[1], 4)).address;
let id;

/** Each transport prepares to send to an address, and returns a function that sends a text there. */
const transports = {
  async udp(address) {
    const host = await resolve(address);
    return (text) => udp.send(text, portAndHost(address)[0], host, ignore);
  },
  tcp: (address) => (text) =>
    connect(...portAndHost(address))
      .on('error', ignore)
      .end(`${text}\n`)
      .resume(),
  stdio: (node) => (text) => print(node, { type: 'message', text }),
};

const operations = {
  init: ({ node_id }) => void (id = node_id),
  boot: () => boot,
  clock: () => ({ wallMs: Date.now(), monotonicMs: Number(process.hrtime.bigint()) / 1e6 }),
  wallClocks: readWallClocks,
  /** Returns the number of networks. */
  async send({ to, transport, tag, count, bytes }) {
    const senders = await Promise.all((peers?.[to] ?? [to]).map(transports[transport]));
    for (const [network, send] of senders.entries())
      for (let number = 0; number < count; number++)
        send(JSON.stringify({ tag, network, number, sentMs: Date.now() }).padEnd(bytes));
    return senders.length;
  },
  arrivals: ({ tag }) => arrivals.filter((message) => message.tag === tag),
  call: ({ to, withinMs }) => Promise.all(peers[to].map((address) => call(address, withinMs))),
  resolve: ({ to }) => Promise.all(peers[to].map((address) => resolve(address).catch(({ code }) => code))),
  write: ({ name, bytes, flush }) =>
    writeFile(`${dataDir}/${name}`, 'x'.repeat(bytes), { flush }).then(
      () => 'written',
      ({ code }) => code,
    ),
  read: ({ name }) => readFile(`${dataDir}/${name}`, 'latin1').catch(() => ''),
  /** The share of a processor that this process gets while it computes for 30 ms. */
  compute() {
    const [beginMs, before] = [Date.now(), process.cpuUsage()];
    const usedMs = ({ user, system }) => (user + system) / 1000;
    while (usedMs(process.cpuUsage(before)) < 30);
    return 30 / (Date.now() - beginMs);
  },
};

function call(address, withinMs) {
  const socket = connect(...portAndHost(address));
  return new Promise((done) => {
    socket.setTimeout(withinMs, () => done('silence'));
    socket.on('data', () => done('answer')).on('error', ({ code }) => done(code));
    socket.write('{}\n');
  }).finally(() => socket.destroy());
}

process.on('SIGTERM', () => process.stderr.write(`SIGTERM ${boot}\n`, () => process.exit(0)));

if (http === undefined) {
  for await (const line of createInterface({ input: process.stdin })) {
    const { src, body } = JSON.parse(line);
    if (body.type === 'message') arrive(JSON.parse(body.text));
    else
      print(src, {
        type: `${body.type}_ok`,
        in_reply_to: body.msg_id,
        value: await operations[body.type](body),
      });
  }
} else {
  udp.on('message', (text) => arrive(JSON.parse(text))).bind(...portAndHost(listen));
  createServer((socket) => {
    const lines = createInterface({ input: socket.on('error', ignore) }).on('error', ignore);
    lines.on('line', (line) => socket.write(String(arrive(JSON.parse(line)))));
  }).listen(...portAndHost(listen));
  createHttpServer(async ({ url }, response) => {
    try {
      const body = JSON.parse(decodeURIComponent(url.slice(1)));
      response.end(JSON.stringify({ value: await operations[body.type](body) }));
    } catch (error) {
      response.writeHead(500).end(String(error));
    }
  }).listen(...portAndHost(http));
}
