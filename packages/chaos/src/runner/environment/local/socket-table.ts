import { readFileSync } from 'node:fs';

import { readProcFile } from '../process/process-table.ts';
import type { PortSpec } from '../system.ts';

/** A row of a socket table in `/proc/net`; see proc_net(5). */
export interface SocketRow {
  readonly inode: string;
  /** Whether both ends have closed it. */
  readonly isClosed: boolean;
  readonly isLoopback: boolean;
  readonly localPort: number;
  /** In hexadecimal, as the kernel prints it. */
  readonly remoteAddress: string;
  /** 0 if it is not connected. */
  readonly remotePort: number;
}

const TIME_WAIT = '06';
/** Matches 127.0.0.1, its IPv4-mapped IPv6 form, and ::1, as a little-endian kernel prints them. */
const LOOPBACK = /^(?:(?:0{16}FFFF0000)?0100007F|0{24}01000000)$/;

/**
 * The sockets in the network namespace of a process, or undefined without `/proc`. The file is read synchronously,
 * because the kernel returns only one page per read. On a busy computer, waiting for the event loop after each page can
 * add up to a minute.
 */
export function readSocketTable(
  protocol: PortSpec['protocol'],
  pid: number | 'self' = 'self',
): SocketRow[] | undefined {
  const read = (name: string): string | undefined => {
    try {
      return readFileSync(`/proc/${pid}/net/${name}`, 'latin1');
    } catch {
      return undefined;
    }
  };
  const [ipv4, ipv6 = ''] = [read(protocol), read(`${protocol}6`)];
  if (ipv4 === undefined) return undefined;
  return parseSocketTable(`${ipv4}\n${ipv6}`);
}

export function parseSocketTable(text: string): SocketRow[] {
  const rows = text.matchAll(/^ *\d+: (\w+):(\w{4}) (\w+):(\w{4}) (\w\w)(?: +\S+){5} +(\d+)/gm);
  return [...rows].map(
    ([, address = '', local = '', remoteAddress = '', remote = '', state, inode = '']) => ({
      inode,
      remoteAddress,
      isClosed: state === TIME_WAIT,
      isLoopback: LOOPBACK.test(address),
      localPort: parseInt(local, 16),
      remotePort: parseInt(remote, 16),
    }),
  );
}

/** The sockets that listen on one of `ports`; undefined without `/proc`. */
export function findListeners(ports: readonly PortSpec[], pid?: number): SocketRow[] | undefined {
  const found: SocketRow[] = [];
  for (const protocol of new Set(ports.map((spec) => spec.protocol))) {
    const rows = readSocketTable(protocol, pid);
    if (rows === undefined) return undefined;
    const numbers = ports.filter((spec) => spec.protocol === protocol).map(({ port }) => port);
    found.push(...rows.filter((row) => row.remotePort === 0 && numbers.includes(row.localPort)));
  }
  return found;
}

/**
 * Whether a process's network namespace has a TCP or UDP socket. This is much cheaper than reading the TCP table, for
 * which the kernel scans all namespaces.
 */
export function hasSockets(pid: number): boolean {
  const counts = ['sockstat', 'sockstat6'].map((name) => readProcFile(pid, `net/${name}`)).join('');
  return /^(?:TCP|UDP)6?: inuse [1-9]/m.test(counts);
}
