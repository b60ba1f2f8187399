import { fileURLToPath } from 'node:url';

import type { SystemUnderTest } from '../../runner/environment/system.ts';
import { httpStatus } from '../system/status.ts';

/** The path of the built program. It is the same whether this module runs from source or from the build. */
const PROGRAM = fileURLToPath(new URL('../../../dist/seaworthy/naive/naive-server.js', import.meta.url));

/** The deliberately wrong store that `NaiveNode` implements. A run with partitions must judge it invalid. */
export function naiveSystem(): SystemUnderTest {
  return {
    name: 'naive-replication',
    electionTimeoutMs: 600,
    runtime: 'node',
    command: ({ id, listenClients, listenPeers, peers }) => ({
      argv: [
        process.execPath,
        PROGRAM,
        ...['--node-id', id],
        ...['--listen-clients', listenClients],
        ...['--listen-peers', listenPeers],
        ...['--cluster', [...peers].map(([peer, address]) => `${peer}=${address}`).join(',')],
      ],
    }),
    status: httpStatus,
  };
}
