// A register store with a line protocol. The first node holds the values, and the other nodes forward operations to it.
// The program's only argument is JSON with the node's addresses and the `Behaviour` from system.ts.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const options = JSON.parse(process.argv[2]);
const { id, listenClients, listenPeers, peers, dataDir, folder, transport = 'tcp', flaw, launch } = options;

const PRIMARY = 'n1';
const HEARTBEAT_MS = 50;
const FORWARD_MS = 300;
const LEASE_MS = 500;

const values = new Map();
const journal = join(dataDir, 'journal');
const forwarded = new Map();
const sockets = new Map();
const heard = new Set();
let renewedAt = performance.now();

function hostPort(address) {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
}

function onLines(socket, handle) {
  socket.setNoDelay(true).on('error', () => {});
  createInterface({ input: socket })
    .on('line', (line) => handle(line.split(' ')))
    .on('error', () => {});
}

function apply([verb, key, value, expected]) {
  const current = values.get(key) ?? null;
  if (verb === 'GET') return current;
  if (verb === 'CAS' && current !== expected) return false;
  if (flaw !== 'forgets') appendFileSync(journal, `${JSON.stringify([key, value])}\n`);
  values.set(key, value);
  return true;
}

function forward(request) {
  const guess = flaw === 'guesses' && request[0] === 'GET' ? 'null' : 'TIMEOUT';
  return new Promise((resolve) => {
    const tag = randomUUID();
    forwarded.set(tag, resolve);
    setTimeout(() => forwarded.delete(tag) && resolve(guess), FORWARD_MS);
    send(PRIMARY, `DO ${id} ${tag} ${request.join(' ')}`);
  });
}

async function answer(request) {
  if (request[0] !== 'STATUS')
    return id === PRIMARY ? JSON.stringify(apply(request)) : await forward(request);
  const clock = { wallMs: Date.now(), monotonicMs: performance.now() };
  return JSON.stringify({
    node: id,
    role: id === PRIMARY ? 'leader' : 'follower',
    term: 1,
    clock,
    heard: heard.size,
  });
}

function receive([verb, from, tag, ...rest]) {
  if (verb === 'DO') send(from, `DONE ${id} ${tag} ${JSON.stringify(apply(rest))}`);
  else if (verb === 'DONE') forwarded.get(tag)?.(rest[0]);
  else if (verb === 'PING') heard.add(from);
  else if (verb !== 'DECOY') console.log(`foreign bytes: ${verb}`);
}

/**
 * The address at which a peer really listens, as gossip would reveal it. The runner gives local processes a host name
 * that leads to a proxy instead.
 */
function directAddress(peer) {
  const { host, port } = hostPort(peers[peer]);
  return { host: host === peer ? '127.0.0.1' : host, port };
}

function dial(way, peer) {
  if (way !== 'relay') return connect(way === 'direct' ? directAddress(peer) : hostPort(peers[peer]));
  const socket = connect(join(folder, 'relay'));
  socket.write(`${id}\n`);
  return socket;
}

function socketTo(way, peer = '') {
  const name = `${way} ${peer}`;
  if (sockets.get(name)?.destroyed !== false) {
    sockets.set(name, dial(way, peer));
    onLines(sockets.get(name), receive);
  }
  return sockets.get(name);
}

const datagrams = transport === 'udp' ? createSocket('udp4') : undefined;

function send(to, line) {
  if (transport === 'udp') datagrams.send(line, directAddress(to).port, directAddress(to).host, () => {});
  else if (transport === 'relay') socketTo('relay').write(`${to} ${line}\n`);
  else socketTo(transport, to).write(`${line}\r\n`);
}

function heartbeat() {
  if (flaw === 'forgets' && performance.now() - renewedAt > LEASE_MS) values.clear();
  renewedAt = performance.now();
  for (const peer of Object.keys(peers).filter((other) => other !== id)) {
    send(peer, `PING ${id}`);
    if (options.decoy) socketTo('tcp', peer).write('DECOY\r\n');
  }
}

function serve() {
  if (existsSync(journal))
    for (const line of readFileSync(journal, 'utf8').split('\n').slice(0, -1))
      values.set(...JSON.parse(line));
  const { host, port } = hostPort(listenPeers);
  datagrams?.on('message', (line) => receive(String(line).split(' '))).bind(port, host);
  createServer((socket) => onLines(socket, receive)).listen({ host, port });
  createServer((socket) =>
    onLines(socket, async (request) => socket.end(`${await answer(request)}\n`)),
  ).listen(hostPort(listenClients));
  setInterval(heartbeat, HEARTBEAT_MS);
}

function fork(next, how) {
  const argv = [process.argv[1], JSON.stringify({ ...options, launch: next })];
  return spawn(process.execPath, argv, { stdio: 'inherit', ...how });
}

/** True at the first start on this data directory. */
function isFirstStart() {
  const marker = join(dataDir, 'started');
  const isFirst = !existsSync(marker);
  writeFileSync(marker, '');
  return isFirst;
}

// Exit once the test has removed the folder, so that a process that escapes the runner does not outlive the test.
setInterval(() => existsSync(folder) || process.exit(), 500);

if (launch === 'child') fork(undefined);
else if (launch === 'daemon') fork('second-fork', { detached: true });
else if (launch === 'second-fork')
  fork(undefined, { detached: true, env: {} }).on('spawn', () => process.exit());
else if (launch === 'exits' || (launch === 'once' && !isFirstStart())) process.exit(1);
else if (launch !== 'hangs' && launch !== 'service') serve();
