import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { defineSystem, type SystemDefinition } from '../define-system.ts';
import type { SystemUnderTest } from '../system.ts';

const PROGRAM = readFileSync(
  new URL('../../../../src/runner/environment/testing/gossip.test.support.mjs', import.meta.url),
  'utf8',
);

export interface GossipStatus {
  readonly id: string;
  /** The name of the port that answered. */
  readonly port: string;
  /** How many beats of each peer have arrived. */
  readonly heard: Readonly<Record<string, number>>;
  /** What the set-up appended to a file, each time that it ran. */
  readonly setUp: string;
  readonly uid: number;
}

/** The set-up copies the program into the data directory, where any user can read it. */
export function gossip(
  definition: Pick<SystemDefinition, 'ports'> & Partial<SystemDefinition>,
): SystemUnderTest {
  const { ports } = definition;
  const udp = Object.keys(ports).filter((name) => String(ports[name]).endsWith('/udp'));
  return defineSystem({
    name: 'gossip',
    command: (node) => [process.execPath, 'gossip.mjs', JSON.stringify({ ...node, udp })],
    ...definition,
    setUp: async (node) => {
      await node.run(['sh', '-c', 'cat >gossip.mjs; printf %s "$(id -u);" >>set-up'], { input: PROGRAM });
      await definition.setUp?.(node);
    },
  });
}

export async function askByTcp(port = 0, request = 'status'): Promise<GossipStatus> {
  return JSON.parse(await text(connect(port, '127.0.0.1').end(request))) as GossipStatus;
}

export async function askByUdp(port = 0): Promise<GossipStatus> {
  const socket = createSocket('udp4');
  try {
    socket.connect(port, '127.0.0.1', () => socket.send('status'));
    const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
    return JSON.parse(String(reply)) as GossipStatus;
  } finally {
    socket.close();
  }
}
