import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';

import type { Target } from '../clients/client.ts';

const QUEUE_MS = 100;
const BYTES_PER_MS_AND_MBIT = 125;
const REMOTE = '127.0.0.2';
/**
 * Linux treats this address as 127.0.0.1 without consulting the routes, so a client that uses it stays off the shaped
 * link even when it reconnects.
 */
export const UNSHAPED_HOST = '0.0.0.0';

/** A route to the server on which the server's answers are slowed down. */
export interface Link {
  readonly target: Target;
  close(): void;
}

export function setUpNamespace(): void {
  assert.deepEqual(Object.keys(networkInterfaces()), [], 'expected a new network namespace');
  run('ip link set lo up mtu 1500');
}

/** From now on, new connections to 127.0.0.1 come from another address, and share one link. */
export function shapedLink(target: Target, mbit: number): Link {
  const connectFrom = (address: string): void =>
    run(`ip route replace local 127.0.0.1 dev lo table local src ${address}`);
  connectFrom(REMOTE);
  run('tc qdisc add dev lo root handle 1: htb');
  run(`tc class add dev lo parent 1: classid 1:1 htb rate ${mbit}mbit quantum 1514`);
  run(`tc qdisc add dev lo parent 1:1 bfifo limit ${mbit * BYTES_PER_MS_AND_MBIT * QUEUE_MS}`);
  run(`tc filter add dev lo parent 1: protocol ip u32 match ip dst ${REMOTE} flowid 1:1`);
  return {
    target,
    close() {
      run('tc qdisc del dev lo root');
      connectFrom('127.0.0.1');
    },
  };
}

/**
 * A link through a proxy, which needs no privileges. It limits the rate of each connection separately, as long as
 * `isSlow` returns true.
 */
export async function proxiedLink(target: Target, mbit: number, isSlow: () => boolean): Promise<Link> {
  async function* throttle(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      if (isSlow()) await delay(chunk.length / (mbit * BYTES_PER_MS_AND_MBIT));
      yield chunk;
    }
  }
  const proxies: Server[] = [];
  const forward = async (port: number): Promise<number> => {
    const proxy = createServer({ noDelay: true }, (client) => {
      const server = connect({ host: '127.0.0.1', port, noDelay: true });
      // Errors are ignored here, because the client reports a broken connection.
      void Promise.allSettled([pipeline(client, server), pipeline(server, throttle, client)]);
    });
    proxies.push(proxy);
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    return (proxy.address() as AddressInfo).port;
  };
  return {
    target: { ...target, port: await forward(target.port), linePort: await forward(target.linePort) },
    close: () => proxies.forEach((proxy) => proxy.close()),
  };
}

function run(line: string): void {
  const [command = '', ...args] = line.split(' ');
  execFileSync(command, args);
}
