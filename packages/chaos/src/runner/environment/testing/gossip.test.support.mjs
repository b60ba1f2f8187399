// A leaderless system for tests of environments. A node answers on each of its ports, over UDP or TCP, and sends its
// peers a heartbeat on the last port. Its argument is the JSON of its `SystemNode`, with an extra field `udp` that
// lists the names of the UDP ports.
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { setInterval } from 'node:timers';

const { id, host, ports, nodes, udp } = JSON.parse(process.argv[2]);
const heard = {};

function answer(port, text) {
  const [word, from] = text.trim().split(' ');
  if (word === 'exit') process.exit(3);
  if (word === 'beat') heard[from] = (heard[from] ?? 0) + 1;
  const setUp = readFileSync('set-up', 'utf8');
  return word === 'beat' ? '' : JSON.stringify({ id, port, heard, setUp, uid: process.getuid() });
}

for (const [name, port] of Object.entries(ports)) {
  if (udp.includes(name)) {
    const socket = createSocket('udp4', (datagram, from) => {
      const reply = answer(name, String(datagram));
      if (reply !== '') socket.send(reply, from.port, from.address);
    }).bind(port, host);
  } else {
    createServer((socket) => {
      socket.on('error', () => undefined).once('data', (line) => socket.end(answer(name, String(line))));
    }).listen(port, host);
  }
}

const gossip = Object.keys(ports).at(-1);
const sender = udp.includes(gossip) ? createSocket('udp4') : undefined;
setInterval(() => {
  for (const peer of nodes.filter((node) => node.id !== id)) {
    if (sender !== undefined) sender.send(`beat ${id}`, peer.ports[gossip], peer.host, () => undefined);
    else
      connect(peer.ports[gossip], peer.host)
        .on('error', () => undefined)
        .end(`beat ${id}`)
        .resume();
  }
}, 100);
