// Measures what a client gets in a region without the leader, which is the case in two of three regions.
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { median, round, withDeadline } from '@seaworthy/test-support';

import { Loader } from '../load/loader.mjs';
import { openEtcd, openHttp, openSeaworthy } from '../watches/clients.mjs';
import { PREFIX, VALUE } from '../watches/delivery.mjs';
import { distantLink } from './distant-link.mjs';
import { inRegions, ROUND_TRIP_MS } from './sites.mjs';

/** The time that the native client gets for choosing a member. */
const CHOICE_SECONDS = 3;
const PLAN = { keys: 16, connections: 1, rounds: 1, warmupSeconds: 0 };
/** The speed beside etcd's at which each operation aims. */
const AIMS = { put: 1.8, get: 1.8, event: 2 };

/** @type {import('./sites.mjs').Site} */
export const BESIDE_FOLLOWER = {
  title: `A client beside a follower: ${ROUND_TRIP_MS} ms for a round trip between regions`,
  place: (start) => withDistantClientPorts(inRegions(start)),
};

/**
 * Adds the client's view to a cluster: `home` is the endpoint of the follower in the client's region, and `distant` are
 * the endpoints of the other nodes, behind proxies.
 */
function withDistantClientPorts(start) {
  return async (directory) => {
    const links = [];
    let home = -1;
    let roundTripMs = 0;
    const cluster = await start(directory, {
      async advertiseClients(port) {
        const position = links.length;
        links.push(await distantLink(port, () => (position === home ? 0 : roundTripMs)));
        return links[position].port;
      },
    });
    const leader = await cluster.leader();
    home = (leader + 1) % cluster.endpoints.length;
    return {
      ...cluster,
      firstLeader: leader,
      atLeader: cluster.endpoints[leader],
      home: cluster.endpoints[home],
      distant: links.filter((_, position) => position !== home).map(({ port }) => `127.0.0.1:${port}`),
      afterHeat() {
        cluster.afterHeat();
        roundTripMs = ROUND_TRIP_MS;
      },
      async stop() {
        await cluster.stop();
        for (const link of links) link.close();
      },
    };
  };
}

/** Returns the lines of the table. `starters` must have been placed by {@link BESIDE_FOLLOWER}. */
export async function measureBesideFollower(starters, { directory, heatSeconds, isShort, ...lengths }) {
  const folder = await mkdtemp(join(directory, 'follower-'));
  await using stack = new AsyncDisposableStack();
  const clusters = [];
  for (const start of starters) clusters.push(stack.adopt(await start(folder), (cluster) => cluster.stop()));
  const clients = clusters.flatMap(clientsOf);
  for (const client of clients) await heat(client, heatSeconds);
  for (const cluster of clusters) cluster.afterHeat();
  const lines = [];
  for (const [operation, open] of Object.entries({ put: openLoad, get: openLoad, event: openEvents })) {
    await using opened = new AsyncDisposableStack();
    const timers = [];
    for (const client of clients) timers.push(await open(client, opened, operation));
    await Promise.all(timers.map((time) => time(isShort ? lengths.warmupSeconds : CHOICE_SECONDS)));
    const times = clients.map(() => []);
    for (let number = 0; number < lengths.rounds; number++)
      for (const [position, time] of timers.entries()) times[position].push(await time(lengths.seconds));
    lines.push(...linesOf(operation, clients, times));
  }
  for (const { name, leader, firstLeader } of clusters)
    if ((await leader()) !== firstLeader) throw new Error(`the leader of ${name} changed during the run`);
  return lines;
}

/** One client for each API of the cluster. Each has the fields of a cluster, with its own `target`. */
function clientsOf(cluster) {
  const { name, home, distant } = cluster;
  const grpc = { ...cluster, api: "etcd's", target: grpcTarget(home), open: openEtcd };
  if (name === 'etcd') return [grpc];
  const endpoints = [...distant, home];
  return [
    { ...cluster, api: 'native', endpoints, target: { ...cluster.target, endpoints }, open: openSeaworthy },
    { ...cluster, api: 'HTTP', target: { system: 'http', endpoint: home }, open: openHttp },
    grpc,
  ];
}

function grpcTarget(endpoint) {
  const [host, port] = endpoint.split(':');
  return { system: 'etcd', host, port: Number(port) };
}

/** Uses a load program of its own, because a native client that has seen no distance would stay with the leader. */
async function heat(client, seconds) {
  const loader = await Loader.start(client);
  try {
    await loader.run({ ...PLAN, mix: { put: 1, get: 1 }, inFlight: 16, seconds });
  } finally {
    await loader.stop();
  }
}

/** Returns a function that makes puts or gets for some seconds, and returns their median time in ms. */
async function openLoad(client, stack, kind) {
  const loader = stack.adopt(await Loader.start(client), (started) => started.stop());
  return async (seconds) => {
    const { result } = await loader.run({ ...PLAN, mix: { [kind]: 1 }, inFlight: 1, fill: false, seconds });
    if (Object.keys(result.errors).length > 0)
      throw new Error(`${client.name}, ${client.api}: ${JSON.stringify(result.errors)}`);
    return result.rounds[0].latencyMs?.p50 ?? NaN;
  };
}

/** Like {@link openLoad}, for the time from a put beside the leader until the client has its event. */
async function openEvents(client, stack) {
  const close = (opened) => opened.close();
  const writer = stack.adopt(await openEtcd({ target: grpcTarget(client.atLeader) }), close);
  const watcher = stack.adopt(await client.open(client), close);
  const ownKey = `${PREFIX}${client.api}`;
  let heard;
  await watcher.listen((key) => key === ownKey && heard.resolve(performance.now()));
  return async (seconds) => {
    const times = [];
    for (const end = performance.now() + 1000 * seconds; performance.now() < end;) {
      await pause(ROUND_TRIP_MS + ((7 * times.length) % ROUND_TRIP_MS));
      heard = Promise.withResolvers();
      const began = performance.now();
      const both = Promise.all([heard.promise, writer.put(ownKey, VALUE)]);
      const [heardAt] = await withDeadline(`an event of ${client.name}`, both);
      times.push(heardAt - began);
    }
    return median(times);
  };
}

/** `times` holds the median of each round, for each client. */
function linesOf(operation, clients, times) {
  const ofEtcd = times[clients.findIndex(({ name }) => name === 'etcd')];
  return clients.map(({ name, api }, position) => {
    const own = times[position];
    return {
      operation,
      store: name,
      API: api,
      'p50 ms': round(median(own)),
      'round trips': Number((median(own) / ROUND_TRIP_MS).toFixed(2)),
      ...(ofEtcd !== undefined &&
        own !== ofEtcd && {
          '× etcd': Number(median(own.map((ms, number) => ofEtcd[number] / ms)).toFixed(2)),
          aim: AIMS[operation],
        }),
    };
  });
}
