'use strict';
// Preloaded into every Node.js node that runs behind proxies. It records the ports that the node dials and listens on.
// The runner thus learns of every connection that bypasses the proxies, however short it is, even on a system where
// sockets cannot be listed.
//
// CHAOS_CONNECTION_LOG names the file. Its lines are `loaded`, `udp`, `dial PORT` and `listen PORT`.
const path = process.env.CHAOS_CONNECTION_LOG;
if (path !== undefined && path !== '') {
  const dgram = require('node:dgram');
  const { appendFileSync } = require('node:fs');
  const { Server, Socket } = require('node:net');

  const recorded = new Set();
  const record = (line) => {
    if (recorded.has(line)) return;
    try {
      appendFileSync(path, `${line}\n`);
      recorded.add(line);
    } catch {
      // The log must not change what the node does.
    }
  };
  const before = (owner, name, act) => {
    const original = owner[name];
    owner[name] = function (...args) {
      act(this);
      return original.apply(this, args);
    };
  };

  before(Socket.prototype, 'connect', (socket) =>
    socket.once('connect', () => {
      // All nodes listen on this computer, so record only local connections. Their two ends have the same address, or
      // the remote end is on loopback.
      const { localAddress, remoteAddress, remotePort } = socket;
      if (remotePort === undefined) return;
      if (remoteAddress === localAddress || /^(::ffff:)?127\./.test(remoteAddress))
        record(`dial ${remotePort}`);
    }),
  );
  before(Server.prototype, 'listen', (server) =>
    server.once('listening', () => {
      const port = server.address()?.port;
      if (port !== undefined) record(`listen ${port}`);
    }),
  );
  before(dgram.Socket.prototype, 'bind', () => record('udp'));
  record('loaded');
}
