// @ts-check
// Imitates a long-distance link with a proxy, which needs neither privileges nor netem. It only adds delay: no data are
// lost, and the bandwidth is not limited.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** @typedef {import('node:net').Socket} Socket */

/**
 * Listens on the loopback interface, and forwards each connection to `port`, with a delay of half a round trip in each
 * direction.
 *
 * @param {number} port
 * @param {() => number} roundTripMs
 * @returns {Promise<{ port: number, close: () => void }>}
 */
export async function distantLink(port, roundTripMs) {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port, noDelay: true });
    // The local kernel accepts the connection at once, so the first bytes are delayed by an extra round trip to imitate
    // the TCP handshake.
    passLate(near, far, roundTripMs, performance.now() + roundTripMs());
    passLate(far, near, roundTripMs, 0);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const address = /** @type {import('node:net').AddressInfo} */ (server.address());
  return { port: address.port, close: () => void server.close() };
}

/**
 * @param {Socket} from
 * @param {Socket} to
 * @param {() => number} roundTripMs
 * @param {number} notBefore the time at which the first bytes may leave.
 */
function passLate(from, to, roundTripMs, notBefore) {
  /** @type {{ dueAt: number, chunk: Buffer | null }[]} */
  const queue = [];
  const drain = () => {
    for (let next = queue[0]; next !== undefined; next = queue[0]) {
      const waitMs = next.dueAt - performance.now();
      if (waitMs > 0) return void setTimeout(drain, waitMs);
      queue.shift();
      if (next.chunk === null) to.destroySoon();
      else to.write(next.chunk);
    }
  };
  /** @param {Buffer | null} chunk null for the end. */
  const pass = (chunk) => {
    const dueAt = Math.max(performance.now(), notBefore) + roundTripMs() / 2;
    if (queue.push({ dueAt, chunk }) === 1) drain();
  };
  // An error is followed by 'close'.
  from.on('error', () => undefined);
  from.on('data', pass).on('close', () => pass(null));
}
