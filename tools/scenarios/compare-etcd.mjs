// Sends the same random requests to etcd and to this server, and checks that the answers are identical apart from ids.
// Then it compares a generated run on three nodes of each.
// npx nx run tools:compare-etcd [--seeds 1..5] [--requests 2000] [--steps 30]
//   [--etcd PROGRAM: version 3.4 to 3.6; default: etcd on the path]
import { isDeepStrictEqual, parseArgs } from 'node:util';

import { until } from '@seaworthy/test-support';
import {
  etcdVersion,
  inDirectory,
  secretFlags,
  startEtcd,
  startServers,
} from '@seaworthy/test-support/servers';

import { ClusterRun } from './compare/cluster-run.ts';
import { Requests } from './compare/requests.mjs';
import { Watch } from './compare/watch.mjs';

const { values: flags } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1..5' },
    requests: { type: 'string', default: '2000' },
    steps: { type: 'string', default: '30' },
    etcd: { type: 'string', default: 'etcd' },
  },
});
/** An empty transaction, which changes nothing but waits for a leader. */
const READY = { path: 'kv/txn', body: {} };
/** The number of differences that are printed for each seed. */
const SHOWN = 6;
const [from, to = from] = flags.seeds.split('..').map(Number);
const version = await etcdVersion(flags.etcd);
if (version === undefined)
  throw new Error(`${flags.etcd} cannot be run; install etcd, or name it with --etcd`);
console.log(`comparing with etcd ${version}`);

async function ask(endpoint, { path, body }) {
  const response = await fetch(`http://${endpoint}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  return { status: response.status, body: withoutIds(await response.json()) };
}

/** Normalizes the answers that differ between versions of etcd to the form that this server uses. */
function translated({ status, body }) {
  // Before 3.5, a failed precondition has a status of its own.
  if (status === 412 && version.startsWith('3.4.')) return { status: 400, body };
  // From 3.6 on, an error's message is not repeated as `error`.
  return status >= 400 ? { status, body: { error: body.message, ...body } } : { status, body };
}

/** Removes the fields that differ between any two clusters. */
function withoutIds(value) {
  // Sort the leases, because their order has no meaning.
  if (Array.isArray(value)) return value.map(withoutIds).sort((a, b) => (a.ID ?? 0) - (b.ID ?? 0));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => !['cluster_id', 'member_id', 'raft_term'].includes(name))
      .map(([name, each]) => [name, withoutIds(each)]),
  );
}

/**
 * If a transaction refers to both an old revision and a lease that no longer exists, a store may report either error.
 */
function haveTwoReasons({ path }, answers) {
  return (
    path === 'kv/txn' && answers.every(({ status, body }) => status >= 400 && [5, 11].includes(body.code))
  );
}

/** Resolves with the requests whose answers differed. */
async function compare(seed, clusters) {
  const endpoints = clusters.map((cluster) => cluster.endpoints[0]);
  const requests = new Requests(seed);
  const different = [];
  const watches = [];
  for (let count = Number(flags.requests); count > 0; count--) {
    const request = requests.next();
    const [theirs, ours] = await Promise.all(endpoints.map((endpoint) => ask(endpoint, request)));
    const answers = [translated(theirs), ours];
    if (!isDeepStrictEqual(...answers) && !haveTwoReasons(request, answers))
      different.push({ request, answers });
    requests.saw(answers[0].body);
    if (count % 100 === 0) {
      const { body } = requests.watch();
      watches.push({
        request: body,
        pair: await Promise.all(endpoints.map((each) => Watch.open(each, body))),
      });
    }
  }
  // Once a watch has delivered this final event, all earlier events have arrived.
  const end = requests.end();
  for (const request of end) await Promise.all(endpoints.map((endpoint) => ask(endpoint, request)));
  for (const { request, pair } of watches) {
    const answers = await Promise.all(pair.map((watch) => watch.untilEnd(end[0].body.key)));
    if (!isDeepStrictEqual(...answers))
      different.push({ request: { path: 'watch', body: request }, answers });
  }
  return different;
}

let failed = 0;
for (let seed = from; seed <= to; seed++)
  await inDirectory(undefined, async (directory) => {
    const clusters = await Promise.all([
      startEtcd(directory, { nodes: 1, program: flags.etcd }),
      startServers(directory, { nodes: 1 }),
    ]);
    const isReady = async () => (await ask(clusters[1].endpoints[0], READY)).status === 200 || undefined;
    await until('the server to take requests', isReady, { retryOnError: true });
    const different = await compare(seed, clusters);
    console.log(`seed ${seed}: ${flags.requests} requests, ${different.length} answered differently`);
    for (const { request, answers } of different.slice(0, SHOWN))
      console.log(
        `  ${request.path} ${JSON.stringify(request.body)}\n    etcd: ${JSON.stringify(answers[0])}\n    here: ${JSON.stringify(answers[1])}`,
      );
    failed += different.length;
    for (const cluster of clusters) await cluster.stop();
  });
for (let seed = from; seed <= to; seed++)
  await inDirectory(undefined, async (directory) => {
    const clusters = await Promise.all([
      startEtcd(directory, { program: flags.etcd }),
      startServers(directory, { flags: ['--log-level', 'error', ...secretFlags(directory)] }),
    ]);
    const [theirs, ours] = await Promise.all(
      clusters.map((cluster) => new ClusterRun(cluster, seed).transcript(Number(flags.steps))),
    );
    const different = [...theirs.keys()].filter((step) => theirs[step] !== ours[step]);
    console.log(`seed ${seed}: ${flags.steps} steps on three nodes, ${different.length} ended differently`);
    for (const step of different.slice(0, SHOWN))
      console.log(`  step ${step + 1}\n    etcd: ${theirs[step]}\n    here: ${ours[step]}`);
    failed += different.length;
    for (const cluster of clusters) await cluster.stop();
  });
process.exitCode = failed === 0 ? 0 : 1;
