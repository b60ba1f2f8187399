import { connect } from 'node:http2';
import { buffer } from 'node:stream/consumers';

import { type Clock, nodeId, systemClock, systemRandom, type Transport } from '@seaworthy/core';
import { MemoryNetwork } from '@seaworthy/transport-ws/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { NEWEST_LEVEL, SERVING_LEVEL } from '../machine/entries/level.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

const DELAY_MS = 123_456;
const [SERVING, NOT_SERVING] = [1, 2];

let cluster: ServerCluster;

/** Hides that a transport can ask questions, so that the members are defined by the options alone. */
function withoutQuestions(transport: Transport): Transport {
  return new Proxy(transport, {
    has: (target, name) => name !== 'ask' && name in target,
    get: (target, name) => {
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? (member.bind(target) as unknown) : member;
    },
  });
}

beforeEach(async () => {
  cluster = await ServerCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

it('`ready` resolves on each member of a new cluster once that member offers every operation', async () => {
  const names = ['n1', 'n2', 'n3'];
  await cluster.setMembers(...names);
  const servers = await Promise.all(names.map((name) => cluster.start(name)));
  const levels = await Promise.all(servers.map((server) => server.ready().then(() => server.featureLevel)));
  expect(levels).toEqual([NEWEST_LEVEL, NEWEST_LEVEL, NEWEST_LEVEL]);
});

it('a cluster reaches the serving level although one of its members has never connected', async () => {
  const network = new MemoryNetwork({ clock: systemClock, random: systemRandom });
  const members = new Map(['n1', 'n2', 'n3'].map((name) => [name, { host: `${name}.invalid`, port: 7500 }]));
  const start = (name: string) =>
    cluster.start(name, {
      members,
      createTransport: () => withoutQuestions(network.transport(nodeId(name))),
    });
  const servers = await Promise.all(['n1', 'n2'].map(start));
  const levels = await Promise.all(servers.map((server) => server.ready().then(() => server.featureLevel)));
  expect(levels).toEqual([SERVING_LEVEL, SERVING_LEVEL]);
});

it('`ready` resolves only once the user root exists, because clients are refused until then', async () => {
  const server = await cluster.start('n1', { rootPassword: 'a long enough password' });
  await server.ready();
  expect(server.service.privileges.guard.whyClosed).toBeNull();
});

it('a server that is stopping fails every health route', async () => {
  // The delay ends when the test says so.
  let endDelay = (): void => undefined;
  const schedule: Clock['schedule'] = (ms, run) => {
    if (ms !== DELAY_MS) return systemClock.schedule(ms, run);
    const before = endDelay;
    endDelay = () => {
      before();
      run();
    };
    return () => undefined;
  };
  const server = await cluster.start('n1', {
    shutdownDelayMs: DELAY_MS,
    clock: { ...systemClock, schedule },
  });
  await server.ready();
  const ask = async (): Promise<unknown[]> =>
    await Promise.all([statusAt('/readyz'), statusAt('/health'), grpcHealth()]);
  const statusAt = async (path: string): Promise<number> => (await fetch(server.clientUrl + path)).status;
  const grpcHealth = async (): Promise<number | undefined> => {
    const session = connect(server.clientUrl);
    const headers = {
      ':method': 'POST',
      ':path': '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
    };
    const answer = await buffer(session.request(headers).end(Buffer.alloc(5)));
    session.close();
    return answer.at(-1);
  };
  expect(await ask()).toEqual([200, 200, SERVING]);
  void server.stop();
  expect(await ask().finally(() => endDelay())).toEqual([503, 503, NOT_SERVING]);
});
