'use strict';
// Preloaded into every local node: peers have host names, as on a real network, and a connection to such a
// name is redirected to the proxy that can cut it. So it does not matter how a node learned a peer's address:
// from its flags, from the peer, or from the log. The names do not resolve without this module.
//
// CHAOS_PEER_ROUTES names a file with the local port for each address, such as {"n2:17004": 40213}. It is
// read for each connection, since nodes are added and removed.
const path = process.env.CHAOS_PEER_ROUTES;
if (path !== undefined && path !== '') {
  const { readFileSync } = require('node:fs');
  const { Socket } = require('node:net');
  const { connect } = Socket.prototype;

  const portOf = (host, port) => JSON.parse(readFileSync(path, 'utf8'))[`${host}:${port}`];
  /** Redirects the options of a connection to the proxy, if they name a peer. */
  const redirect = (options) => {
    if (typeof options?.host !== 'string' || options.port === undefined) return options;
    const port = portOf(options.host, options.port);
    return port === undefined ? options : { ...options, host: '127.0.0.1', port };
  };

  Socket.prototype.connect = function (...args) {
    const [first] = args;
    // `net.connect` passes its arguments as a single array, whose first element is the options.
    if (Array.isArray(first)) first[0] = redirect(first[0]);
    else if (typeof first === 'object') args[0] = redirect(first);
    else if (typeof args[1] === 'string') args[0] = redirect({ port: first, host: args[1] });
    return connect.apply(this, args);
  };
}
