import type {
  SystemNode,
  SystemStatus,
} from '../../../../../packages/chaos/src/runner/environment/define-system.ts';
import type { Outcome } from '../../../../../packages/chaos/src/runner/history/operation.ts';
import { workloads } from '../../../../../packages/chaos/src/runner/index.ts';
import type { TestDefinition } from '../../../../../packages/chaos/src/runner/test-file/test-definition.ts';
import { Peer } from './servers/rpc.ts';
import { LEASE_MS } from './servers/types.ts';
import type { Address, Settings, Status } from './servers/types.ts';

export const SERVERS = ['raft', 'quorum', 'primary-backup', 'lease', 'queue'] as const;

/** This is meant to be longer than the runner's timeouts, so that the runner's timeouts expire first. */
const TIMEOUT_MS = 10_000;

const SHAPES = {
  raft: { nodes: 3, workload: () => 'kv' as const, electsLeader: true },
  quorum: { nodes: 3, workload: () => workloads.register({ cas: false }), electsLeader: false },
  'primary-backup': { nodes: 3, workload: () => 'log' as const, electsLeader: true },
  lease: { nodes: 1, workload: () => workloads.lock({ leaseMs: LEASE_MS }), electsLeader: false },
  queue: { nodes: 1, workload: () => 'queue' as const, electsLeader: false },
} as const;

async function ask<Reply>(peer: Peer, method: string, body: unknown): Promise<Reply> {
  const reply = await peer.call<Reply>(method, body, TIMEOUT_MS);
  if (reply === undefined) throw new Error('no reply');
  return reply;
}

async function status(node: Address, signal: AbortSignal): Promise<SystemStatus> {
  const peer = new Peer(node);
  const close = (): void => peer.close();
  signal.addEventListener('abort', close);
  try {
    const { role, term } = await ask<Status>(peer, 'status', {});
    return { isLeader: role === 'leader', isStandby: role !== 'leader', term };
  } finally {
    signal.removeEventListener('abort', close);
    close();
  }
}

/** `program` is the bundle of servers/main.ts. The server is correct if `bug` is undefined. */
export function testOf(program: string, server: string, bug: string | undefined): TestDefinition {
  const name = SERVERS.find((known) => known === server);
  if (!name) throw new Error(`There is no server "${server}".`);
  const { nodes, workload, electsLeader } = SHAPES[name];
  return {
    nodes,
    workload: workload(),
    system: {
      name,
      runtime: 'node',
      ports: { client: 7500 },
      command: (node: SystemNode) => {
        const addresses = node.nodes.map(({ host, ports }) => ({ host, port: Number(ports['client']) }));
        const settings: Settings = { self: node.index, addresses, dataDir: node.dataDir, bug };
        return [process.execPath, program, name, JSON.stringify(settings)];
      },
      ...(electsLeader && { status }),
    },
    client: async (node) => {
      const peer = new Peer(node);
      if (!(await peer.call<boolean>('ping', {}, TIMEOUT_MS))) throw new Error('cannot connect');
      return {
        invoke: ({ f, key, value }) => ask<Outcome>(peer, 'invoke', { f, key, value }),
        close: () => peer.close(),
      };
    },
  };
}
