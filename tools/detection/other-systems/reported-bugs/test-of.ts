import type {
  SystemNode,
  SystemStatus,
} from '../../../../packages/chaos/src/runner/environment/define-system.ts';
import { workloads } from '../../../../packages/chaos/src/runner/index.ts';
import type { TestDefinition } from '../../../../packages/chaos/src/runner/test-file/test-definition.ts';
import { LEASE_MS, type Address, type Answer, type Config, type Status } from './servers/protocol.ts';
import { Peer } from './servers/rpc.ts';

/** Longer than the runner's timeouts, so that the runner's timeouts expire first. */
const TIMEOUT_MS = 10_000;

const WORKLOADS: Readonly<Record<string, TestDefinition['workload']>> = {
  raft: 'kv',
  quorum: 'register',
  'primary-backup': 'log',
  outbox: 'queue',
};

async function status(node: Address, signal: AbortSignal): Promise<SystemStatus> {
  const peer = new Peer(node, TIMEOUT_MS);
  const close = (): void => peer.close();
  signal.addEventListener('abort', close);
  try {
    const answer = await peer.call<Status>('status', {});
    if (answer === undefined) throw new Error('no answer');
    return { ...answer, isStandby: !answer.isLeader };
  } finally {
    signal.removeEventListener('abort', close);
    close();
  }
}

/** `program` is servers/main.ts as a bundle. Without `bug`, the server is correct. */
export function testOf(program: string, server: string, bug: string | undefined): TestDefinition {
  return {
    nodes: server === 'lock' ? 1 : 3,
    workload: WORKLOADS[server] ?? workloads.lock({ leaseMs: LEASE_MS, maxLeaseMs: 4 * LEASE_MS }),
    system: {
      name: server,
      runtime: 'node',
      ports: { client: 7400 },
      command: ({ index, dataDir, nodes }: SystemNode) => {
        const addresses = nodes.map(({ host, ports }) => ({ host, port: Number(ports['client']) }));
        const config: Config = { index, dataDir, addresses, bug };
        return [process.execPath, program, server, JSON.stringify(config)];
      },
      ...(server === 'raft' && { status }),
      ...((server === 'primary-backup' || server === 'outbox') && { leadership: 'fixed' as const }),
    },
    client: async (node) => {
      const peer = new Peer(node, TIMEOUT_MS);
      if (!(await peer.connect())) throw new Error('cannot connect');
      return {
        async invoke({ f, key, value }) {
          const answer = await peer.call<Answer>('invoke', { f, key, value });
          if (answer === undefined) throw new Error('no answer');
          return answer;
        },
        close: () => peer.close(),
      };
    },
  };
}
