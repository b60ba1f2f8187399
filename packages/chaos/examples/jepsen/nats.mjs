// "NATS 2.12.1" (Jepsen, 2025), https://jepsen.io/analyses/nats-2.12.1
// JetStream acknowledges a message at once, but syncs only every two minutes, so a power loss can lose the message.
// There is no safe variant, because `sync_interval: always` needs NATS 2.10, and Debian 12 has 2.9.
// `--nemesis kill-all` is a control experiment, which ends the same processes without a power loss.
import { setTimeout } from 'node:timers/promises';

import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { defineTest } from '@seaworthy/chaos/runner';

import { system } from '../nats.mjs';

/** @import { Connection, Endpoint, RunningNode } from '@seaworthy/chaos/runner' */

/** @param {Endpoint} node */
async function open({ host, port }) {
  const connection = await connect({ servers: `${host}:${port}`, timeout: 5000 });
  const { streams } = await jetstreamManager(connection, { checkAPI: false });
  return { connection, streams };
}

/** @type {(nodes: readonly RunningNode[], signal: AbortSignal) => Promise<void>} */
async function form(nodes, signal) {
  const { connection, streams } = await open(nodes[0]);
  const create = () => streams.add({ name: 'set', subjects: ['set.>'], num_replicas: 3 });
  try {
    // JetStream refuses a new stream until it has a leader that knows three servers.
    while (!(await create().catch(() => false))) await setTimeout(500, undefined, { signal });
  } finally {
    await connection.close();
  }
  // Sync the new stream to disk, as an older stream would be, so that only messages can be lost.
  for (const node of nodes) await node.run(['sync', '--file-system', '.']);
}

// Each element is a message on a subject of its own, so the stream's list of subjects is the set.
/** @type {(node: Endpoint) => Promise<Connection>} */
async function client(node) {
  const { connection, streams } = await open(node);
  return {
    async invoke({ f, key, value }) {
      if (f === 'add') {
        await jetstream(connection).publish(`set.${key}.${value}`);
        return { type: 'ok' };
      }
      const { cluster, state } = await streams.info('set', { subjects_filter: `set.${key}.*` });
      if (!cluster?.leader) return { type: 'fail', error: 'the stream has no leader' };
      return {
        type: 'ok',
        value: Object.keys(state.subjects ?? {}).map((name) => name.split('.').slice(-1)[0]),
      };
    },
    close: () => connection.close(),
  };
}

/** INVALID: acknowledged messages are lost. A power loss is injected only if the test asks for it by name. */
export default defineTest({
  system: { ...system, form, needsOwnAddress: true },
  client,
  workload: 'set',
  tolerates: 0,
  nemesis: ['power-loss-all'],
  rate: 30,
  minOperations: 20,
  timeLimit: 20,
  startTimeoutMs: 60_000,
});
