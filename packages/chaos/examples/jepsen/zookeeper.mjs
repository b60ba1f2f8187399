// "Jepsen: Zookeeper" (2013), https://aphyr.com/posts/291-jepsen-zookeeper
// The analysis found no bug, but notes that reads may be stale. That is ZooKeeper's documented design.
// The safe variant can meet two known bugs of ZooKeeper 3.8.0. A follower that is killed between saving the leader's
// snapshot and saving its epoch never starts again, and logs "The current epoch, 2, is older than the last zxid"
// (https://github.com/apache/zookeeper/pull/1109). `--nemesis sequence-power-losses,power-loss-all` provokes that. A
// follower also saves its new epoch before the writes that it has just received, which can lose committed writes
// (https://github.com/apache/zookeeper/pull/2111).
import { promisify } from 'node:util';

import { connectLines, defineTest } from '@seaworthy/chaos/runner';
import zookeeper from 'node-zookeeper-client';

/** @import { Client, SystemDescription, SystemNode, TestDefinition } from '@seaworthy/chaos/runner' */

const JARS = '/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar';
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const SETTINGS = ['tickTime=1000', 'initLimit=5', 'syncLimit=4', 'admin.enableServer=false'];
/** @type {(node: SystemNode['nodes'][number], i: number) => string} */
const server = ({ host, ports }, i) => `server.${i + 1}=${host}:${ports.peer}:${ports.vote};${ports.client}`;

/** @type {SystemDescription} */
const system = {
  name: 'zookeeper',
  requires: { '/usr/share/zookeeper/bin/zkServer.sh': 'apt-get install zookeeper' },
  needsOwnAddress: true,
  ports: { client: 2181, peer: 2888, vote: 3888 },
  async setUp({ index, nodes, dataDir, write }) {
    await write('myid', `${index + 1}`);
    await write('zoo.cfg', [`dataDir=${dataDir}`, ...SETTINGS, ...nodes.map(server)].join('\n'));
  },
  command: () => ['java', '-Xmx128m', '-XX:TieredStopAtLevel=1', '-cp', JARS, MAIN, './zoo.cfg'],
  async status(node, signal) {
    const lines = await connectLines(node, signal);
    lines.write('srvr');
    let line = '';
    while (!/^Mode|not currently serving/.test(line)) line = await lines.next();
    return { isLeader: line === 'Mode: leader' };
  },
};

/** @type {(writesBeforeReading: boolean) => Client} */
const client = (writesBeforeReading) => (node) => {
  const zk = zookeeper.createClient(`${node.host}:${node.port}`);
  /** @type {(method: string, ...args: unknown[]) => Promise<any>} */
  const call = (method, ...args) => promisify(zk[method]).apply(zk, args);
  zk.connect();
  return {
    /** @param {{ f: string, key?: string, value?: any }} operation */
    async invoke({ f, key, value }) {
      const path = `/${key}`;
      if (f === 'read' && writesBeforeReading) await call('setData', '/', Buffer.from('barrier'));
      const stat = await call('exists', path);
      const found = stat ? Number(await call('getData', path)) : null;
      if (f === 'read') return { type: 'ok', value: found };
      if (f === 'cas' && found !== value[0]) return { type: 'fail', error: 'no match' };
      if (f === 'cas') await call('setData', path, Buffer.from(`${value[1]}`), stat.version);
      else await call(stat ? 'setData' : 'create', path, Buffer.from(`${value}`));
      return { type: 'ok', value: f === 'cas' || value };
    },
    // The driver crashes if it is closed during a handshake.
    close: () => (zk.getState().name === 'SYNC_CONNECTED' ? zk.close() : zk.once('connected', zk.close)),
  };
};

/** @type {TestDefinition} */
const load = { workload: 'register', keys: 1, rate: 400, minOperations: 100, tolerates: 0 };
const test = { ...load, system, startTimeoutMs: 90_000 };

/** INVALID: a server answers reads from its own copy, which may lack acknowledged writes. */
export default defineTest({ ...test, client: client(false) });

/**
 * VALID: a write before each read goes through a quorum, and so brings the server up to date. `sync` would not ask a
 * quorum.
 */
export const safe = defineTest({ ...test, client: client(true), timeLimit: 60 });
