import { connect } from 'node:http2';
import { buffer } from 'node:stream/consumers';

import { type Clock, nodeId, systemClock, systemRandom } from '@seaworthy/core';
import { MemoryNetwork } from '@seaworthy/transport-ws/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

const DELAY_MS = 123_456;
const [SERVING, NOT_SERVING] = [1, 2];

let cluster: ServerCluster;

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

it('`ready` resolves even if members on an older release keep the feature level from rising', async () => {
  const network = new MemoryNetwork({ clock: systemClock, random: systemRandom });
  const members = new Map(['n1', 'n2', 'n3'].map((name) => [name, { host: `${name}.invalid`, port: 7500 }]));
  const start = (name: string) =>
    cluster.start(name, {
      members,
      createTransport: (hooks) => {
        const facts = () => ({ ...hooks?.facts(), level: '3' });
        return network.transport(nodeId(name), { ...hooks, facts, address: `${name}.invalid:7500` });
      },
    });
  const servers = await Promise.all([...members.keys()].map(start));
  const levels = await Promise.all(servers.map((server) => server.ready().then(() => server.featureLevel)));
  expect(levels).toEqual([3, 3, 3]);
});

it('`ready` resolves only once the user root exists, because clients are refused until then', async () => {
  const server = await cluster.start('n1', { rootPassword: 'a long enough password' });
  await server.ready();
  expect(server.service.privileges.guard.awaitsUsers).toBe(false);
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
