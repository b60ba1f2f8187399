'use strict';
/* global __filename */
// Redirects the TCP connections of a Node.js process to the nodes of a run, when the process connects to a name or
// address that a node advertises. Every driver that is written in JavaScript connects through
// `Socket.prototype.connect`, with or without TLS. The runner installs the hook in its own process. A client program
// preloads this file, with the routes in CHAOS_ROUTES.
const dns = require('node:dns');
const { syncBuiltinESMExports } = require('node:module');
const { isIP, Socket } = require('node:net');
const threads = require('node:worker_threads');

/** The key of the environment data that tells worker threads how to contact the thread that knows the routes. */
const INHERITED = 'seaworthy.routes';
const ANSWER = { bytes: 65_536, withinMs: 5000 };

/** The routes of a name or address. */
function routesTo(routes, host) {
  const name = String(host).toLowerCase().replace(/\.$/, '');
  return routes.filter(
    ({ address, names }) => address === name || names.some((each) => each.toLowerCase() === name),
  );
}

/**
 * Installs the hook. `find(host)` returns the routes of a host; if it throws, the connection fails with that error. For
 * a lookup by a worker thread, `find` gets `true` as a second argument. `onConnect(socket, host, port, route)` is
 * called for each connection, with its route if it has one.
 *
 * Returns a function with which the caller announces whether any routes exist, so that worker threads can skip the
 * lookup while there are none.
 */
function install(find, onConnect) {
  const hasRoutes = new Int32Array(new SharedArrayBuffer(4)).fill(1);
  const name = `${INHERITED}.${threads.threadId}`;
  const channel = new threads.BroadcastChannel(name).unref();
  channel.onmessage = ({ data: { host, shared } }) => {
    let answer;
    try {
      answer = { routes: find(host, true).map((route) => ({ ...route, names: [] })) };
    } catch (error) {
      answer = { error: { ...error, message: error.message } };
    }
    const length = new Int32Array(shared, 0, 1);
    Atomics.store(length, 0, Buffer.from(shared, 4).write(JSON.stringify(answer)));
    Atomics.notify(length, 0);
  };
  threads.setEnvironmentData(INHERITED, { name, hasRoutes });
  redirect(find, onConnect);
  return (has) => void Atomics.store(hasRoutes, 0, Number(has));
}

/** The worker thread blocks until it has the answer, since `connect` must begin before it returns. */
function askForRoutes({ name, hasRoutes }, host) {
  if (Atomics.load(hasRoutes, 0) === 0) return [];
  const shared = new SharedArrayBuffer(ANSWER.bytes);
  const length = new Int32Array(shared, 0, 1);
  const channel = new threads.BroadcastChannel(name);
  channel.postMessage({ host, shared });
  channel.close();
  // The wait times out if a synchronous driver is blocking the thread that should answer.
  if (Atomics.wait(length, 0, 0, ANSWER.withinMs) === 'timed-out') return [];
  const { routes, error } = JSON.parse(Buffer.from(shared, 4, length[0]).toString());
  if (error !== undefined) throw Object.assign(new Error(error.message), error);
  return routes;
}

function preloadInThreads() {
  threads.Worker = new Proxy(threads.Worker, {
    construct(Worker, [file, options = {}], subclass) {
      const start = (flags) =>
        Reflect.construct(
          Worker,
          [file, { ...options, execArgv: ['--require', __filename, ...flags] }],
          subclass,
        );
      if (options.execArgv) return start(options.execArgv);
      try {
        return start(process.execArgv);
      } catch (error) {
        if (error.code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
        // The error lists the flags that apply to the whole process and that a worker must not be given. Retry without
        // them.
        return start(process.execArgv.filter((flag) => !error.message.split(/,? /).includes(flag)));
      }
    },
  });
}

function redirect(find, onConnect) {
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (...args) {
    const [given, listener] = readArguments(args);
    const port = Number(given?.port);
    if (!(port > 0) || given.path || given.isDirect) return connect.apply(this, args);
    const host = given.host || 'localhost';
    let route;
    try {
      route = find(host).find((each) => each.protocol === 'tcp' && each.port === port);
    } catch (error) {
      const lookup = (_host, _options, done) => process.nextTick(done, error);
      return connect.call(this, { host: 'localhost', port, lookup }, listener);
    }
    onConnect?.(this, host, port, route);
    if (route === undefined) return connect.apply(this, args);
    // The options are copied, because TLS checks the certificate against the `host` in the caller's options.
    connect.call(this, { ...given, host: '127.0.0.1', port: route.published }, listener);
    // Node.js stores the host name in `_host`, and checks the certificate against it if the socket is later upgraded to
    // TLS, as with STARTTLS.
    if (!isIP(host)) this._host = host;
    return this;
  };
  for (const resolver of [dns, dns.promises]) {
    const { lookup } = resolver;
    resolver.lookup = new Proxy(lookup, {
      apply(_, self, [host, ...rest]) {
        const { address, error } = resolve(find, host);
        if (error === undefined) return lookup.call(self, address, ...rest);
        return resolver === dns ? process.nextTick(rest.at(-1), error) : Promise.reject(error);
      },
    });
  }
  preloadInThreads();
  syncBuiltinESMExports();
}

function resolve(find, host) {
  try {
    return { address: (host !== 'localhost' && find(host)[0]?.address) || host };
  } catch (error) {
    // A fault hides the name.
    return error.code === 'ENOTFOUND' ? { error } : { address: host };
  }
}

/**
 * Returns the options and the listener from the arguments of `connect`. `net.connect` passes both in a single array.
 */
function readArguments(args) {
  const [first, second] = args;
  if (Array.isArray(first)) return first;
  const options =
    typeof first === 'object'
      ? first
      : { port: first, host: typeof second === 'string' ? second : undefined };
  return [options, args.find((arg) => typeof arg === 'function')];
}

const inherited = threads.getEnvironmentData(INHERITED);
if (process.env.CHAOS_ROUTES) {
  const routes = JSON.parse(process.env.CHAOS_ROUTES);
  install((host) => routesTo(routes, host));
} else if (inherited !== undefined && !threads.isMainThread)
  redirect((host) => askForRoutes(inherited, host));

module.exports = { install, routesTo };
