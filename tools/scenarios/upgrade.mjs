// Upgrades a cluster from an older release to this checkout in a chaos run, while clients write. The older release must
// be one that docs/operating/upgrade.md allows for a rolling upgrade.
// npx nx run tools:upgrade [--from DIRECTORY: a built checkout, instead of the last release] [--access-control]
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import { defineTest } from '@seaworthy/chaos/runner';
import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { inDirectory, secretFlags, startServers, status, stop } from '@seaworthy/test-support/servers';

import { buildLastRelease } from '../release/last-release.mjs';

const { values: flags } = parseArgs({
  options: { from: { type: 'string' }, 'access-control': { type: 'boolean' } },
});
const HERE = fileURLToPath(new URL('../..', import.meta.url));
const KEYS = ['log 0', 'log 1', 'log 2', 'log 3'];
const LOGIN = flags['access-control'] ? { user: 'root', password: 'the password of root' } : undefined;

const addressOf = ({ host, ports }, name) => `${host}:${ports[name]}`;

async function get(node, path, signal) {
  const headers = LOGIN ? { authorization: `Basic ${btoa(`${LOGIN.user}:${LOGIN.password}`)}` } : {};
  const response = await fetch(node.url + path, { headers, signal });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

function accessFlags(directory) {
  if (LOGIN === undefined) return [];
  const file = join(directory, 'password');
  writeFileSync(file, LOGIN.password);
  return [...secretFlags(directory), '--root-password-file', file];
}

function systemOf(from, more) {
  // The titles also make the two commands differ when `from` is this checkout, as in the test of this program.
  const commandOf = (checkout, title) => (node) => [
    ...[
      process.execPath,
      `--title=${title}`,
      resolve(checkout, 'packages/kv-server/bin/seaworthy-server.js'),
    ],
    ...['--node-id', node.id, '--data-dir', node.dataDir, '--cluster-id', 'upgrade', ...more],
    ...['--listen-clients', addressOf(node, 'client'), '--listen-peers', addressOf(node, 'peer')],
    ...['--cluster', node.nodes.map((peer) => `${peer.id}=${addressOf(peer, 'peer')}`).join(',')],
  ];
  return {
    name: 'seaworthy-server',
    ports: { client: 7400, peer: 7500 },
    versions: [
      { name: 'the older release', command: commandOf(from, 'seaworthy-older') },
      { name: 'this checkout', command: commandOf(HERE, 'seaworthy-newer') },
    ],
    async status(node, signal) {
      const { role, term } = await (await get(node, '/v1/status', signal)).json();
      return { isLeader: role === 'leader', term };
    },
  };
}

/** The client library knows all nodes and retries, so no append may fail while one node is away. */
async function client(node, { nodes }) {
  const kv = await connect({
    endpoints: nodes.map((one) => addressOf(one, 'client')),
    timeoutMs: 10_000,
    ...LOGIN,
  });
  const operations = {
    append: async ({ key }) => void (await kv.append(key, 'x')),
    length: async ({ key }) => (await kv.get(key)).value.length,
    increment: async ({ value }) => (await kv.increment('number', value)).value,
    level: async (_, signal) =>
      Number(/feature-level\D*(\d+)/.exec(await (await get(node, '/readyz?verbose', signal)).text())[1]),
    async compare(_, signal) {
      const areAlike = async () => {
        const found = await Promise.all(
          nodes.map(async (one) => (await get(one, '/v1/status?hash=true', signal)).json()),
        );
        return new Set(found.map(({ applied, stateHash }) => `${applied} ${stateHash}`)).size === 1;
      };
      return await until('all replicas to be alike', areAlike, { retryOnError: true });
    },
  };
  return {
    invoke: async (operation, signal) => ({
      type: 'ok',
      value: await operations[operation.f](operation, signal),
    }),
    close: () => kv.close(),
  };
}

function workloadOf(level) {
  return {
    name: 'appends',
    generator: ({ random }) => ({ f: 'append', key: random.pick(KEYS) }),
    final: [
      { f: 'increment', value: 5 },
      ...KEYS.map((key) => ({ f: 'length', key })),
      { f: 'level' },
      { f: 'compare' },
    ],
    reads: ['length', 'level', 'compare'],
    refusals: {},
    done: 'acknowledged',
    checker(operations) {
      const appends = Object.groupBy(
        operations.filter(({ f }) => f === 'append'),
        ({ key }) => key,
      );
      return operations.flatMap(({ f, key, type, result, error, index }) => {
        const violation = (sentence) => [{ sentence, operations: [index] }];
        if (type !== 'ok') return f === 'append' ? violation(`an append failed: ${error}`) : [];
        const expected = { length: appends[key]?.length, increment: 5, level }[f] ?? result;
        return result === expected ? [] : violation(`${f} returned ${result} instead of ${expected}`);
      });
    },
  };
}

/** The highest feature level of a built checkout. */
async function featureLevelOf(checkout) {
  const module = resolve(checkout, 'packages/kv-server/dist/machine/entries/level.js');
  return (await import(pathToFileURL(module).href)).NEWEST_LEVEL;
}

async function checkOlderIsRefused(directory, from) {
  const cluster = await startServers(directory);
  const { endpoints, processes } = cluster;
  const kv = await connect({ endpoints, timeoutMs: 10_000 });
  // This write waits until the cluster has its feature level.
  await kv.increment('number');
  await stop([processes[2]], 'SIGTERM');
  const older = cluster.restart(2, from);
  const hasEnded = () => older.exitCode !== null;
  const answers = async () => hasEnded() || (await status(endpoints[2]));
  await until('the older release to answer or end', answers, { retryOnError: true });
  // The check is that nothing happens, so there is no condition to wait for.
  await pause(3_000);
  await kv.increment('number');
  assert.ok(
    hasEnded() ? older.exitCode !== 0 : (await status(endpoints[2])).leader === null,
    'the older release takes part in a cluster that it does not understand',
  );
  console.log(`a node of the older release ${hasEnded() ? `exits with ${older.exitCode}` : 'is refused'}`);
  await kv.close();
  await cluster.stop();
}

await inDirectory(undefined, async (directory) => {
  const from = flags.from ?? buildLastRelease(directory);
  const [olderLevel, level] = await Promise.all([from, HERE].map(featureLevelOf));
  assert.ok(level >= olderLevel, `this checkout has feature level ${level}, the older one ${olderLevel}`);
  const { history } = await defineTest({
    name: 'upgrade',
    system: systemOf(from, accessFlags(directory)),
    client,
    workload: workloadOf(level),
    env: 'proxies',
    nemesis: ['kill', 'pause'],
    tolerates: 1,
    concurrency: KEYS.length,
    rate: 400,
    // The run has no time limit, so on a busy machine it continues until this many operations have succeeded.
    minOperations: 1500,
    operationTimeoutMs: 15_000,
  }).verify({ store: join(HERE, 'store') });
  const appends = Object.values(
    Object.groupBy(
      history.filter(({ f }) => f === 'append'),
      (event) => event.process,
    ),
  );
  const tookMs = appends.flatMap((events) =>
    events.flatMap(({ type, time }, at) => (type === 'ok' ? (time - events[at - 1].time) / 1e6 : [])),
  );
  console.log(
    `${tookMs.length} appends, none failed, each once; the longest took ${Math.max(...tookMs).toFixed(0)} ms`,
  );

  if (olderLevel < level) await checkOlderIsRefused(directory, from);
  else console.log(`both releases have feature level ${level}, so the older one need not be refused`);
});
