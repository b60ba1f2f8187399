import type { Bypass } from '../environment.ts';
import type { SocketRow } from '../local/socket-table.ts';

/** Prints the IPv4 addresses of a machine, without a need for `ip`. */
export const LIST_ADDRESSES: readonly string[] = [
  'sh',
  '-c',
  `awk '/32 host LOCAL/ { print address } { address = $2 }' /proc/net/fib_trie || true`,
];

export interface Machine {
  readonly node: string;
  /** The address whose packets are cut. */
  readonly address: string;
  /** All of its IPv4 addresses. */
  readonly addresses: readonly string[];
  /** Its TCP connections, also those that were closed within the last minute. */
  readonly sockets: readonly SocketRow[];
}

/**
 * The connections at the system's ports that come from a further address of a machine, which no cut drops.
 * `runner`: the addresses of the clients, which may be on one of the machines.
 */
export function findSecondNetwork(
  machines: readonly Machine[],
  ports: readonly number[],
  runner: readonly string[],
): Bypass[] {
  return machines.flatMap((from) => {
    const others = machines.filter((other) => other !== from);
    // An address that several machines have, such as 127.0.0.1, leads to none of the others.
    const known = [from.address, ...runner, ...others.flatMap(({ addresses }) => addresses)];
    const uncut = from.addresses.filter((address) => !known.includes(address)).map(asInTable);
    return others.flatMap((to) =>
      to.sockets.flatMap(({ remoteAddress, localPort, remotePort }): Bypass[] => {
        const port = ports.find((each) => each === localPort || each === remotePort);
        const isUncut = uncut.includes(remoteAddress.replace(/^0{16}FFFF0000/, ''));
        return port !== undefined && isUncut ? [{ from: from.node, to: to.node, protocol: 'tcp', port }] : [];
      }),
    );
  });
}

/** As a little-endian kernel prints an address. */
function asInTable(address: string): string {
  return Buffer.from(address.split('.').map(Number)).reverse().toString('hex').toUpperCase();
}
