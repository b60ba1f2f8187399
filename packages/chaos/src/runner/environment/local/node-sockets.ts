import { readdir, readlink } from 'node:fs/promises';

import { ChaosError } from '../../../errors.ts';
import { findProgram, pathWithSbin } from '../find-program.ts';
import { readProcFile } from '../process/process-table.ts';
import { runCommand } from '../process/run-command.ts';
import type { PortSpec } from '../system.ts';
import { readSocketTable, type SocketRow } from './socket-table.ts';

const LSOF_MS = 10_000;

/** An open socket of a node. */
export interface NodeSocket extends Pick<SocketRow, 'localPort' | 'remotePort'>, Pick<PortSpec, 'protocol'> {
  readonly node: string;
}

export type PidsByNode = ReadonlyMap<string, readonly number[]>;

/**
 * The sockets of the nodes' processes, from `/proc` or else from `lsof`; undefined where there is neither. Throws
 * `environment_failed` if a process hides its sockets.
 */
export async function listSockets(pidsByNode: PidsByNode): Promise<NodeSocket[] | undefined> {
  const [tcp, udp] = [readSocketTable('tcp'), readSocketTable('udp')];
  if (tcp === undefined || udp === undefined) return await listByLsof(pidsByNode);
  const owners = await findOwners(pidsByNode);
  const ofNodes = (protocol: PortSpec['protocol'], rows: readonly SocketRow[]): NodeSocket[] =>
    rows.flatMap(({ inode, localPort, remotePort }) => {
      const node = owners.get(inode);
      return node === undefined ? [] : [{ node, protocol, localPort, remotePort }];
    });
  return [...ofNodes('tcp', tcp), ...ofNodes('udp', udp)];
}

/** Undefined without `lsof`. */
export async function listByLsof(pidsByNode: PidsByNode): Promise<NodeSocket[] | undefined> {
  const lsof = findProgram('lsof', pathWithSbin());
  if (lsof === undefined) return undefined;
  const nodes = new Map(
    [...pidsByNode].flatMap(([node, pids]) => pids.map((pid) => [String(pid), node] as const)),
  );
  if (nodes.size === 0) return [];
  const argv = [lsof, '-nPw', '-a', '-i', '-p', [...nodes.keys()].join(), '-F', 'pPn'];
  const { code, stdout, stderr, failure } = await runCommand(argv, { timeoutMs: LSOF_MS });
  // lsof also exits with 1 if one of the processes has no socket or has exited, which is not an error here.
  if (failure !== undefined && (code !== 1 || stderr !== ''))
    throw new ChaosError('environment_failed', `lsof failed: ${failure}`);
  const sockets: NodeSocket[] = [];
  let node: string | undefined;
  let protocol = '';
  // Each line is one field, named by its first letter; the name of a socket comes last.
  for (const line of stdout.split('\n')) {
    if (line.startsWith('p')) node = nodes.get(line.slice(1));
    if (line.startsWith('P')) protocol = line.slice(1).toLowerCase();
    const [, local, remote = 0] = /^n[^>]*:(\d+)(?:->.*:(\d+))?$/.exec(line) ?? [];
    if (node !== undefined && local !== undefined && (protocol === 'tcp' || protocol === 'udp'))
      sockets.push({ node, protocol, localPort: Number(local), remotePort: Number(remote) });
  }
  return sockets;
}

/** Those of `pids` that have one of the sockets open. Throws `environment_failed` if a process hides its sockets. */
export async function findHolders(sockets: readonly SocketRow[], pids: readonly number[]): Promise<number[]> {
  const holders = pids.map(async (pid) => {
    const open = await findOwners(new Map([[`process ${pid}`, [pid]]]));
    return sockets.some(({ inode }) => open.has(inode)) ? [pid] : [];
  });
  return (await Promise.all(holders)).flat();
}

/** The node of each socket, by inode. Processes and their files may vanish while they are read. */
export async function findOwners(pidsByNode: PidsByNode): Promise<Map<string, string>> {
  const owners = new Map<string, string>();
  const readProcess = async (node: string, pid: number): Promise<void> => {
    const ignoreEnded = (cause: NodeJS.ErrnoException): never[] => {
      // A process that is exiting refuses access too, and has no command line any more.
      if (cause.code === 'ENOENT' || readProcFile(pid, 'cmdline') === '') return [];
      const text = `the sockets of ${node} cannot be listed (${cause.message})`;
      throw new ChaosError('environment_failed', text, { cause });
    };
    const files = await readdir(`/proc/${pid}/fd`).catch(ignoreEnded);
    const targets = await Promise.all(
      files.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(ignoreEnded)),
    );
    for (const target of targets.flat()) {
      const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1];
      if (inode !== undefined) owners.set(inode, node);
    }
  };
  await Promise.all([...pidsByNode].flatMap(([node, pids]) => pids.map((pid) => readProcess(node, pid))));
  return owners;
}
