import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';

import { freePorts, until } from '@seaworthy/test-support';
import { spawnProgram, stop } from '@seaworthy/test-support/servers';

const run = promisify(execFile);
/** Debian's jar, whose manifest lists the libraries that it needs. */
const JAR = '/usr/share/java/zookeeper.jar';
const NODES = 3;
const START_MS = 60_000;

/** ZooKeeper as a store to compare with, or the reason why it is `skipped`. */
export async function findZooKeeper() {
  const main = 'org.apache.zookeeper.version.VersionInfoMain';
  const printed = await run('java', ['-cp', JAR, main]).catch(() => undefined);
  const version = /\d+\.\d+\.\d+/.exec(printed?.stdout ?? '')?.[0];
  if (version === undefined)
    return { skipped: 'ZooKeeper is skipped: it is not installed (apt-get install zookeeper)' };
  const label = `ZooKeeper ${version}`;
  return {
    name: 'zookeeper',
    label,
    compared:
      'a put is setData, synced by a majority; a linearizable get is sync and getData, which asks no majority; ' +
      'a serializable get is getData',
    // The JVM's just-in-time compiler needs a longer warm-up than V8's.
    heatFactor: 4,
    start: (directory) => startZooKeeper(directory, label),
  };
}

/** Starts ZooKeeper with Debian's settings, which leave `forceSync` on. The load goes directly to the leader. */
async function startZooKeeper(directory, label) {
  const ports = await freePorts(3 * NODES);
  const clientPorts = ports.slice(0, NODES);
  const servers = clientPorts.map(
    (_, at) => `server.${at + 1}=127.0.0.1:${ports[NODES + at]}:${ports[2 * NODES + at]}`,
  );
  const processes = [];
  try {
    for (const [at, port] of clientPorts.entries()) {
      const data = join(directory, `zookeeper-${at + 1}`);
      const settings = [
        ...['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false', `dataDir=${data}`],
        ...['clientPortAddress=127.0.0.1', `clientPort=${port}`, ...servers],
      ];
      await mkdir(data);
      await writeFile(join(data, 'myid'), `${at + 1}\n`);
      await writeFile(join(data, 'zoo.cfg'), `${settings.join('\n')}\n`);
      const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
      processes.push(spawnProgram('java', ['-cp', JAR, main, join(data, 'zoo.cfg')]));
    }
    const port = await until('ZooKeeper to elect a leader', () => findLeader(clientPorts), {
      retryOnError: true,
      intervalMs: 200,
      timeoutMs: START_MS,
    });
    return {
      name: 'zookeeper',
      label,
      processes,
      target: { system: 'zookeeper', port },
      stop: (signal) => stop(processes, signal),
    };
  } catch (error) {
    await stop(processes);
    throw error;
  }
}

/** The leader's port, once all other servers follow the leader. */
async function findLeader(ports) {
  const modes = await Promise.all(
    ports.map(async (port) => {
      const socket = connect(port, '127.0.0.1');
      socket.write('srvr');
      return /^Mode: (\w+)/m.exec(await text(socket))?.[1];
    }),
  );
  return modes.includes(undefined) ? undefined : ports[modes.indexOf('leader')];
}
