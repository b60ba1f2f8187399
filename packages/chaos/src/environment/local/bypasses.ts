import { readdir, readlink } from 'node:fs/promises';

import type { Bypass } from '../environment.ts';
import { readSocketTable, type SocketRow } from './socket-table.ts';

interface NodeSocket extends SocketRow {
  readonly node: string;
}

/**
 * The paths between nodes that bypass the proxies, from their open sockets: TCP connections with both ends in
 * nodes, and UDP sockets that can reach each other. Undefined without `/proc`, that is, outside Linux.
 */
export async function findBypasses(
  pidsByNode: ReadonlyMap<string, readonly number[]>,
): Promise<Bypass[] | undefined> {
  const [tcp, udp] = [readSocketTable('tcp'), readSocketTable('udp')];
  if (tcp === undefined || udp === undefined) return undefined;
  const owners = await findOwners(pidsByNode);
  const ofNodes = (rows: readonly SocketRow[]): NodeSocket[] =>
    rows.flatMap((row) => {
      const node = owners.get(row.inode);
      return node === undefined ? [] : [{ ...row, node }];
    });
  const streams = ofNodes(tcp);
  const listening = new Set(streams.filter((row) => row.remotePort === 0).map((row) => row.localPort));
  const connections = pairs(streams)
    .filter(([from, to]) => from.remotePort === to.localPort && to.remotePort === from.localPort)
    .map(([from, to]): Bypass => {
      const port = listening.has(from.localPort) ? from.localPort : to.localPort;
      return { from: from.node, to: to.node, protocol: 'tcp', port };
    });
  const datagrams = pairs(ofNodes(udp))
    .filter(([from, to]) => admits(from, to) && admits(to, from))
    .map(([from, to]): Bypass => ({ from: from.node, to: to.node, protocol: 'udp', port: to.localPort }));
  return [...connections, ...datagrams];
}

/** A UDP socket that is not connected exchanges datagrams with any other. */
function admits(socket: SocketRow, other: SocketRow): boolean {
  return socket.remotePort === 0 || socket.remotePort === other.localPort;
}

function pairs(sockets: readonly NodeSocket[]): (readonly [from: NodeSocket, to: NodeSocket])[] {
  return sockets.flatMap((from) =>
    sockets.filter((to) => to.node !== from.node).map((to) => [from, to] as const),
  );
}

/** The node of each socket, by inode. Processes and their files may vanish while they are read. */
async function findOwners(pidsByNode: ReadonlyMap<string, readonly number[]>): Promise<Map<string, string>> {
  const owners = new Map<string, string>();
  const readProcess = async (node: string, pid: number): Promise<void> => {
    const files = await readdir(`/proc/${pid}/fd`).catch(() => []);
    const targets = await Promise.all(files.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')));
    for (const target of targets) {
      const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1];
      if (inode !== undefined) owners.set(inode, node);
    }
  };
  await Promise.all([...pidsByNode].flatMap(([node, pids]) => pids.map((pid) => readProcess(node, pid))));
  return owners;
}
