import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { freePorts } from '../../runner/environment/free-ports.ts';
import { NodeProcess } from '../../runner/environment/process/node-process.ts';
import type { NodeCommand } from '../../runner/environment/system.ts';
import { seaworthyServer } from '../system/server.ts';
import type { ServerPorts } from './kind.ts';
import { LONGEST_KEY } from './kinds/odd-requests.ts';

const IDS = ['n1', 'n2', 'n3'] as const;
const MIB = 1_048_576;

/** Deliberately tight resource limits for each server. */
export const LIMITS = { descriptors: 512, heapMib: 192 } as const;

const FLAGS = [
  ...['--max-request-memory-bytes', String(32 * MIB)],
  ...['--max-log-memory-bytes', String(16 * MIB)],
  ...['--history-bytes', String(16 * MIB)],
  ...['--max-key-bytes', String(LONGEST_KEY)],
  ...['--snapshot-every-entries', '50000'],
];

/** One server of the group, which runs as a process on this computer. */
export interface Server {
  readonly id: string;
  readonly clientUrl: string;
  /** Where health checks are answered, as `host:port`. */
  readonly health: string;
  readonly ports: ServerPorts;
  readonly logFile: string;
  readonly process: NodeProcess;
}

/** Three servers that reach each other directly, each with little memory and few descriptors. */
export class ServerGroup {
  readonly servers: readonly Server[];
  readonly #dataDirectory: string;

  private constructor(servers: readonly Server[], dataDirectory: string) {
    this.servers = servers;
    this.#dataDirectory = dataDirectory;
  }

  /** Starts the servers, which keep their data and logs in `directory`. Resolves when their processes are running. */
  static async start(directory: string): Promise<ServerGroup> {
    await mkdir(join(directory, 'data'), { recursive: true });
    const ports = await freePorts(3 * IDS.length);
    const slots = IDS.map((id, index) => {
      const own = { clients: ports[3 * index] as number, peers: ports[3 * index + 1] as number };
      const health = `127.0.0.1:${ports[3 * index + 2]}`;
      return { id, ports: own, health, clientUrl: `http://127.0.0.1:${own.clients}` };
    });
    const peers = new Map(slots.map(({ id, ports: { peers } }) => [id, `127.0.0.1:${peers}`]));
    const servers = slots.map((slot): Server => {
      const system = seaworthyServer({ flags: [...FLAGS, '--listen-health', slot.health] });
      const command = system.command({
        id: slot.id,
        clusterId: 'hostile',
        listenClients: `127.0.0.1:${slot.ports.clients}`,
        listenPeers: `127.0.0.1:${slot.ports.peers}`,
        clientUrl: slot.clientUrl,
        peers,
        dataDir: join(directory, 'data', slot.id),
      });
      const logFile = join(directory, `${slot.id}.log`);
      return { ...slot, logFile, process: new NodeProcess(slot.id, limited(command), logFile) };
    });
    const group = new ServerGroup(servers, join(directory, 'data'));
    await Promise.all(servers.map((server) => server.process.start()));
    return group;
  }

  /** Stops all servers and deletes their data. Their logs remain. */
  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.process.kill()));
    await rm(this.#dataDirectory, { recursive: true, force: true });
  }
}

/**
 * Applies the resource limits to a command. Node raises its soft limit on file descriptors to the hard limit, so both
 * must be set.
 */
function limited({ argv, env }: NodeCommand): NodeCommand {
  return {
    argv: ['/bin/sh', '-c', 'ulimit -n "$0" && exec "$@"', String(LIMITS.descriptors), ...argv],
    env: { ...env, NODE_OPTIONS: `--max-old-space-size=${LIMITS.heapMib}` },
  };
}
