import { json } from 'node:stream/consumers';
import { nodeId, startNode, systemClock, systemRandom } from '@seaworthy/core';
import { openStorage } from '@seaworthy/storage-fs';
import { createWebSocketTransport, formatAddress } from '@seaworthy/transport-ws';

class Tags {
  all = new Set();
  apply(commands) {
    return commands.map(({ data }) => this.all.add(Buffer.from(data).toString()).size);
  }
  snapshot() {
    return Buffer.from(JSON.stringify([...this.all]));
  }
  async restore(chunks) {
    this.all = new Set(await json(chunks));
  }
}

const voters = ['a', 'b', 'c'].map(nodeId);
const ports = { clock: systemClock, random: systemRandom };

async function start(id) {
  const storage = await openStorage({ directory: `data/${id}`, clusterId: 'tags', nodeId: id });
  const transport = createWebSocketTransport({
    id,
    clusterId: 'tags',
    secret: 'a long random text that all nodes share',
    listen: { host: '127.0.0.1', port: 0 },
    peers: {}, // with fixed ports: { a: 'host-a:7001', b: 'host-b:7001', c: 'host-c:7001' }
    onWarning: (error) => console.error(id, error.message),
    ...ports,
  });
  const { logStore, snapshotStore } = storage;
  const stateMachine = new Tags();
  const node = await startNode({ id, voters, logStore, snapshotStore, transport, stateMachine, ...ports });
  return { id, node, storage, transport };
}

const members = await Promise.all(voters.map(start));
for (const from of members)
  for (const to of members)
    if (from !== to) from.transport.setPeer(to.id, formatAddress(to.transport.address()));

async function add(tag) {
  for (;;) {
    for (const { node } of members) {
      try {
        return (await node.propose(Buffer.from(tag))).result;
      } catch (error) {
        // Adding a tag twice does no harm, so an unknown outcome can be retried too.
        if (!error.retryable && error.code !== 'outcome_unknown') throw error;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, 100)); // no leader yet
  }
}
console.log(await add(process.argv[2]));

for (const { node, storage } of members) {
  await node.stop();
  await storage.close();
}
