// Runs one node as a process, which keeps its data in the working directory. The argument is JSON: `{ id, nodes,
// cluster }`.
import { appendFileSync, readFileSync, truncateSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';

import type { NodeLocation } from '../../../../../packages/chaos/src/runner/environment/system.ts';
import { startNode } from './node.ts';
import type { Command, DiskRecord, Message } from './ports.ts';
import type { ClusterSettings } from './settings.ts';

type Location = NodeLocation<'http' | 'peer'>;

const FILE = 'records.jsonl';
/** TCP backs off while a link is cut, so a peer is dialled anew after this long without a message from it. */
const REDIAL_MS = 1000;

const { id, nodes, cluster } = JSON.parse(process.argv[2] ?? '') as {
  id: string;
  nodes: Location[];
  cluster: ClusterSettings;
};
const locate = (wanted: string): Location => nodes.find((each) => each.id === wanted) as Location;
const links = new Map<string, { socket: Socket; aliveAt: number }>();

function send(to: string, message: Message): void {
  let link = links.get(to);
  if (link === undefined || link.socket.destroyed || performance.now() - link.aliveAt > REDIAL_MS) {
    link?.socket.destroy();
    const { host, ports } = locate(to);
    const socket = connect({ host, port: ports.peer, noDelay: true }).on('error', () => undefined);
    links.set(to, (link = { socket, aliveAt: performance.now() }));
  }
  link.socket.write(`${JSON.stringify(message)}\n`);
}

function load(): DiskRecord[] {
  const bytes = readFileSync(FILE, { flag: 'a+' });
  // A kill may have cut the last record short.
  const end = bytes.lastIndexOf('\n') + 1;
  truncateSync(FILE, end);
  const lines = bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as DiskRecord);
}

const node = startNode(
  { ...cluster, id, peers: nodes.map((each) => each.id).filter((other) => other !== id) },
  {
    now: () => performance.now(),
    every: (milliseconds, run) => void setInterval(run, milliseconds),
    random: Math.random,
    send,
    load,
    // No sync is needed: data in the kernel's cache survive a kill, and the default faults include no power loss.
    append: (record) => appendFileSync(FILE, `${JSON.stringify(record)}\n`),
    crash(reason) {
      process.stderr.write(`${reason}\n`);
      process.exit(1);
    },
  },
);

function onLine(line: string): void {
  let message: Message;
  try {
    message = JSON.parse(line) as Message;
  } catch {
    // A broken connection may end in the middle of a message.
    return;
  }
  const link = links.get(message.from);
  if (link !== undefined) link.aliveAt = performance.now();
  node.receive(message);
}

const { host, ports } = locate(id);
createServer((socket) => {
  createInterface({ input: socket })
    .on('line', onLine)
    .on('error', () => undefined);
}).listen(ports.peer, host);
createHttpServer((request, response) => {
  if (request.url === '/status') return void response.end(JSON.stringify(node.status()));
  json(request).then(
    (command) =>
      node.handle(command as Command, ({ status, value }) =>
        response.writeHead(status).end(JSON.stringify(value)),
      ),
    () => response.writeHead(400).end(),
  );
}).listen(ports.http, host);
