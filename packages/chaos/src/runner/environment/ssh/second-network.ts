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
 * Finds connections on the system's ports that come from a secondary address of a machine. Cuts do not drop such
 * traffic. `runner` holds the addresses of the clients, which may run on one of the machines.
 */
export function findSecondNetwork(
  machines: readonly Machine[],
  ports: readonly number[],
  runner: readonly string[],
): Bypass[] {
  return machines.flatMap((from) => {
    const others = machines.filter((other) => other !== from);
    // An address that several machines share, such as 127.0.0.1, cannot be a path to another machine, and is left out.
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

/** Formats an address as a little-endian kernel prints it. */
function asInTable(address: string): string {
  return Buffer.from(address.split('.').map(Number)).reverse().toString('hex').toUpperCase();
}
