import { fileURLToPath } from 'node:url';

import type { SystemUnderTest } from '../../runner/environment/system.ts';
import { httpStatus } from '../system/status.ts';

/** The built program, whether this module runs from its source or from the build. */
const PROGRAM = fileURLToPath(new URL('../../../dist/seaworthy/naive/naive-server.js', import.meta.url));

/** The deliberately wrong store of `NaiveNode`, which a run with partitions must find invalid. */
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
