import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { forkProgram, stop } from '@seaworthy/test-support/servers';

const FOLLOWER = fileURLToPath(new URL('../floor/follower.mjs', import.meta.url));
const LEADER = fileURLToPath(new URL('../floor/leader.mjs', import.meta.url));
const GRPC_SERVER = fileURLToPath(new URL('../floor/grpc-server.mjs', import.meta.url));
const NODE_HTTP2_SERVER = fileURLToPath(new URL('../floor/node-http2-server.mjs', import.meta.url));

/**
 * Starts the floor, a baseline that has the same bytes, syncs and WebSocket hops as a cluster, but no Raft, no store
 * and no sessions.
 */
export async function startFloor(directory, { nodes = 3, nodeFlags = [] } = {}) {
  const followers = [];
  for (let position = 2; position <= nodes; position++)
    followers.push(await forkProgram(FOLLOWER, [await folder(directory, position)], nodeFlags));
  const ports = followers.map(({ said }) => String(said.port));
  const leader = await forkProgram(LEADER, [await folder(directory, 1), ...ports], nodeFlags);
  const processes = [leader, ...followers].map(({ child }) => child);
  return {
    name: 'floor',
    processes,
    target: { system: 'floor', port: leader.said.port },
    stop: (signal) => stop(processes, signal),
  };
}

/** One process with the server's gRPC layer, which answers puts, gets and transactions with constants. */
export function startGrpcFloor() {
  return startGrpcServer('floor', GRPC_SERVER);
}

/** One process that answers puts with a constant through `node:http2`. */
export function startNodeHttp2() {
  return startGrpcServer('node:http2', NODE_HTTP2_SERVER);
}

async function startGrpcServer(name, program) {
  const { child, said } = await forkProgram(program);
  return {
    name,
    processes: [child],
    target: { system: 'etcd', host: '127.0.0.1', port: said.port },
    stop: (signal) => stop([child], signal),
  };
}

async function folder(directory, position) {
  const path = join(directory, `floor-${position}`);
  await mkdir(path, { recursive: true });
  return path;
}
