// Fills clusters in containers of 512 MiB in different ways. Writes must be refused once the store is full, and no
// server may be killed for lack of memory.
// npx nx run tools:memory [--only NAME] [--mebibytes 512] [--port FIRST] [--old BUNDLE]
//   [--value-bytes 64,4096: the scenario "saturate" runs once for each size]
//   [--node 26] [--tls on,off] [--steps PATTERN] [--seed 1]: for the scenario "clients"
//   [--seed 1] [--trials 10] [--step-seconds 10]: for the scenario "search", which uses the first version of --node, and
//   nodes of 256 and 512 MiB in turn unless --mebibytes is given
//
// The scenario "search" looks for sizes that kill a node.
//
// Each trial starts one node in a container, with 256 MiB for an even seed and 512 MiB for an odd one. It fills the
// node with keys and with two other kinds of state, such as roles, leases or sessions. It then runs every load beside
// another one, restarts the node, and deletes the keys. The seed chooses the combinations and their sizes, mostly at
// the limits. Clients abandon a step after `--step-seconds`.
//
// The node may refuse whatever it cannot afford. A trial fails if the node dies, stops answering a small read, or
// refuses a request as malformed, because such a request tests nothing. To cover a new kind of state or request, add a
// step in `tools/scenarios/memory/search`.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { createClient } from '@seaworthy/client';
import { freePorts, inMib, MIB, positive, until } from '@seaworthy/test-support';
import { inDirectory } from '@seaworthy/test-support/servers';

import { NODES, offlineBaseImage } from './container-cluster.mjs';
import { clients } from './memory/clients/clients.mjs';
import { nodeOf } from './memory/clients/server.mjs';
import { Containers } from './memory/containers.mjs';
import { lists } from './memory/lists.mjs';
import { saturate } from './memory/saturate.mjs';
import { runTrial } from './memory/search/search.ts';

const BUNDLE = fileURLToPath(
  new URL('../../packages/kv-server/bundle/seaworthy-server.mjs', import.meta.url),
);
const { values: options } = parseArgs({
  options: {
    only: { type: 'string', multiple: true },
    mebibytes: { type: 'string' },
    'value-bytes': { type: 'string', default: '64,4096,65536,262144,524288,1048576' },
    node: { type: 'string', default: '26' },
    tls: { type: 'string', default: 'on,off' },
    steps: { type: 'string', default: '' },
    seed: { type: 'string', default: '1' },
    trials: { type: 'string', default: '10' },
    'step-seconds': { type: 'string', default: '10' },
    port: { type: 'string' },
    // The bundle of an earlier release. If it is given, that release writes the oversized store.
    old: { type: 'string' },
  },
});
const IMAGE = (await offlineBaseImage()) ?? 'node:26-bookworm-slim';
const MEBIBYTES = Number(options.mebibytes ?? 512);
const VALUE_SIZES = options['value-bytes'].split(',').map((text) => positive('--value-bytes', text));

/**
 * Runs `write(0)`, `write(1)` and so on, `width` at a time, until `count` writes are done or the store is full.
 * Resolves with the number of completed writes.
 */
async function repeat({ write, width }, count = Infinity) {
  let [next, done, isOver] = [0, 0, false];
  const work = async () => {
    try {
      for (; !isOver && next < count; done++) await write(next++);
    } catch (error) {
      isOver = true;
      // After a change of leader, the error reports an unknown outcome, and has the refusal as its `cause`.
      if (![error.code, error.cause?.code].includes('quota_exceeded')) throw error;
    }
  };
  await Promise.all(Array.from({ length: width }, work));
  return done;
}

function puts(kv, valueBytes, width) {
  const value = randomBytes(valueBytes);
  return { write: (number) => kv.put(`k${number.toString(36)}`, value), width };
}

/** Fills the store, and then runs the operations that need the most memory on the full store. */
async function fillAndUse({ cluster, kv, say, directory }, load, rounds) {
  const count = await repeat(load);
  const [used, quota] = [
    await cluster.metric('n1', 'quota_used_bytes'),
    await cluster.metric('n1', 'quota_bytes'),
  ];
  await say(`refused after ${count} writes, at ${inMib(used)} of ${inMib(quota)}`);
  await kv.backup(join(directory, 'backup'));
  // etcd's API answers with a single message, so the server may refuse this request.
  const everything = JSON.stringify({ key: 'AA==', range_end: 'AA==' });
  const ranges = await Promise.all(
    Array.from({ length: 8 }, () => cluster.request('n2', '/v3/kv/range', 'POST', everything)),
  );
  for (const { ok, body } of ranges) assert.ok(ok || body.includes('set a limit'), body.slice(0, 200));
  await say(`backed up; ${ranges.filter(({ ok }) => !ok).length} of 8 ranges of all keys were refused`);

  await kv.moveLeader('n1');
  await cluster.pause('n3');
  for (let round = 0; round < rounds; round++) {
    // A backup that no client reads keeps the pages of its revision in memory.
    const { ok } = await cluster.request('n2', '/v1/backups', 'POST');
    assert.ok(ok || round > 0, 'no backup could be begun');
    await repeat(load, count - load.width);
  }
  await cluster.unpause('n3');
  await untilCaughtUp(cluster, 'n3');
  const isBySnapshot = (await cluster.logOf('n3')).includes('snapshot-installed');
  await say(
    `overwritten ${rounds} times beside open backups; n3 caught up by ${isBySnapshot ? 'a snapshot' : 'the log'}`,
  );

  await cluster.kill(NODES);
  await cluster.start(NODES);
  await readAndDelete(kv);
  await say('restarted, read and deleted');
}

async function untilCaughtUp(cluster, node) {
  const revision = await cluster.metric('n1', 'revision');
  const check = async () => (await cluster.metric(node, 'revision')) >= revision || undefined;
  await until(`${node} to catch up`, check, { retryOnError: true });
}

async function readAndDelete(kv) {
  assert.notEqual(await kv.get('k0'), null);
  // Retry, because on a busy machine the leader may change meanwhile, which leaves the outcome of an attempt unknown.
  await until('a deletion', () => kv.deleteRange({ prefix: 'k' }), {
    retryOnError: true,
    timeoutMs: 300_000,
  });
  assert.equal(await kv.get('k0'), null);
  await kv.put('k0', 'there is room again');
}

function untilQuota(cluster, what, isRight) {
  const check = async () => {
    const quota = await cluster.metric('n1', 'quota_bytes');
    return isRight(quota) ? quota : undefined;
  };
  return until(`a quota that is ${what}`, check, { retryOnError: true });
}

const SCENARIOS = {
  large: {
    // This load has so few entries that by default all of them would stay in the log, and n3 would need no snapshot.
    first: { flags: ['--keep-entries', '10'] },
    run: (place) => fillAndUse(place, puts(place.kv, MIB, 16), 6),
  },
  history: {
    first: { flags: ['--keep-entries', '10'] },
    async run(place) {
      const { cluster, kv, say } = place;
      const value = randomBytes(MIB);
      await repeat({ write: () => kv.put('hot', value), width: 8 }, MEBIBYTES / 4);
      await say(`the history of an empty store has ${inMib(await cluster.metric('n1', 'history_bytes'))}`);
      await fillAndUse(place, puts(kv, MIB, 16), 1);
    },
  },
  medium: { run: (place) => fillAndUse(place, puts(place.kv, 4096, 2048), 4) },
  tiny: { run: (place) => fillAndUse(place, puts(place.kv, 0, 8192), 1) },
  leases: {
    async run({ cluster, kv, say }) {
      await kv.put('k0', '');
      const then = Array.from({ length: 200 }, () => ({ grant: 3_600_000 }));
      const count = await repeat({ write: () => kv.transaction({ then }), width: 8 });
      await say(`refused after ${count * then.length} leases`);
      await cluster.kill(NODES);
      await cluster.start(NODES);
      assert.ok((await kv.delete('k0')).existed);
      await say('restarted and deleted');
    },
  },
  members: {
    async run({ cluster, kv, say }) {
      const usual = await untilQuota(cluster, 'set', (quota) => quota > 0);
      await cluster.kill(['n3']);
      await cluster.start(['n3'], { mebibytes: MEBIBYTES * 0.75 });
      const lower = await untilQuota(cluster, 'lower', (quota) => quota < usual);
      await say(`the quota fell from ${inMib(usual)} to ${inMib(lower)} when n3 got less memory`);
      await cluster.kill(NODES);
      await cluster.start(['n1', 'n2']);
      await repeat(puts(kv, MIB, 4));
      assert.equal(await cluster.metric('n1', 'quota_bytes'), lower);
      await cluster.start(['n3']);
      await untilQuota(cluster, 'as before', (quota) => quota === usual);
      await say('it stayed while n3 was away, and rose when n3 came back with more');
    },
  },
  lowered: {
    first: { mebibytes: 4 * MEBIBYTES, flags: ['--keep-entries', '10'] },
    async run(place) {
      const { cluster, kv, say } = place;
      await kv.moveLeader('n1');
      let last = await untilQuota(cluster, 'set', (quota) => quota > 0);
      for (const [node, mebibytes] of Object.entries({ n1: 2 * MEBIBYTES, n3: MEBIBYTES })) {
        await cluster.resize([node], mebibytes);
        last = await untilQuota(cluster, 'lower', (quota) => quota < last);
        await say(`the quota fell to ${inMib(last)} when ${node} got ${mebibytes} MiB`);
      }
      await cluster.resize(NODES, MEBIBYTES);
      await fillAndUse(place, puts(kv, MIB, 16), 6);
    },
  },
  raised: {
    first: { flags: ['--keep-entries', '10'] },
    // Leases fill the JavaScript heap, whose limit is fixed at the start and does not rise with the container's limit.
    async run({ cluster, kv, say }) {
      await kv.moveLeader('n1');
      const usual = await untilQuota(cluster, 'set', (quota) => quota > 0);
      await cluster.resize(NODES, 8 * MEBIBYTES);
      const higher = await untilQuota(cluster, 'higher', (quota) => quota > usual);
      await kv.put('k0', randomBytes(MIB));
      const then = Array.from({ length: 200 }, () => ({ grant: 3_600_000 }));
      const count = await repeat({ write: () => kv.transaction({ then }), width: 8 });
      await say(`the quota rose to ${inMib(higher)}; refused after ${count * then.length} leases`);
      await cluster.pause('n3');
      await repeat({ write: () => kv.put('k0', randomBytes(MIB)), width: 4 }, MEBIBYTES / 2);
      await cluster.unpause('n3');
      await untilCaughtUp(cluster, 'n3');
      assert.ok((await cluster.logOf('n3')).includes('snapshot-installed'), 'n3 needed no snapshot');
      await say('n3 restored a snapshot beside its leases');
    },
  },
  above: {
    first:
      options.old === undefined
        ? { flags: ['--max-store-bytes', String((MEBIBYTES - 160) * MIB)] }
        : { bundle: resolve(options.old) },
    async run({ cluster, kv, say }) {
      const value = randomBytes(100_000);
      const write = (number) => kv.put(`k${number.toString(36)}`, value, { timeoutMs: 30_000 });
      const filled = repeat({ write, width: 16 });
      // A release without a default quota accepts writes until it is killed.
      await (options.old === undefined ? filled : assert.rejects(filled));
      await cluster.discard(NODES);
      await cluster.start(NODES);
      await assert.rejects(kv.put('more', value), { code: 'quota_exceeded' });
      await say(`started above the quota, with ${inMib(await cluster.metric('n1', 'live_bytes'))} of data`);
      await readAndDelete(kv);
      await say('read and deleted');
    },
  },
  saturate: { nodes: NODES.length + 1, variants: VALUE_SIZES, run: saturate },
  lists: { run: lists },
  clients: {
    variants: options.node.split(',').flatMap((node) => options.tls.split(',').map((tls) => ({ node, tls }))),
    play: playClients,
  },
  search: {
    variants: Array.from(
      { length: positive('--trials', options.trials) },
      (_, at) => positive('--seed', options.seed) + at,
    ),
    play: playTrial,
  },
};

async function play(name, { first, run, nodes = NODES.length }, variant, directory) {
  const ports =
    options.port === undefined
      ? await freePorts(nodes)
      : Array.from({ length: nodes }, (_, at) => Number(options.port) + at);
  const cluster = new Containers(IMAGE, ports, { bundle: BUNDLE, mebibytes: MEBIBYTES });
  const kv = createClient({ endpoints: cluster.endpoints.slice(0, NODES.length), timeoutMs: 90_000 });
  const began = performance.now();
  const say = async (text) => {
    for (const node of cluster.launched) await cluster.measure(node);
    const seconds = ((performance.now() - began) / 1000).toFixed(0).padStart(4);
    console.log(`${name.padEnd(8)}${seconds} s  peak ${inMib(cluster.peakBytes)}  ${text}`);
  };
  try {
    await cluster.create(first);
    await run({ cluster, kv, say, directory, mebibytes: MEBIBYTES }, variant);
  } catch (error) {
    process.exitCode = 1;
    const states = await Promise.all(
      cluster.nodes.map((node) => cluster.stateOf(node).catch(() => 'removed')),
    );
    console.error(`${[name, variant].join(' ').trim()} failed; the servers are: ${states.join(', ')}`, error);
  } finally {
    cluster.remove();
    await kv.close();
  }
}

async function playClients(name, _, { node, tls }, directory) {
  const title = `${name} on Node ${node}, TLS ${tls}`;
  const began = performance.now();
  const say = (text) =>
    console.log(`${title} ${((performance.now() - began) / 1000).toFixed(0).padStart(4)} s  ${text}`);
  const server = {
    image: IMAGE,
    bundle: BUNDLE,
    mebibytes: MEBIBYTES,
    node: nodeOf(node),
    isEncrypted: tls === 'on',
  };
  const [seed, steps] = [positive('--seed', options.seed), new RegExp(options.steps)];
  await clients({ ...server, directory, seed, steps, say }).catch((error) => {
    process.exitCode = 1;
    console.error(`${title} failed`, error);
  });
}

async function playTrial(name, _, seed, directory) {
  const mebibytes = Number(options.mebibytes ?? (seed % 2 === 0 ? 256 : 512));
  const title = `${name} with seed ${seed} on ${mebibytes} MiB`;
  const stepMs = 1000 * positive('--step-seconds', options['step-seconds']);
  const node = nodeOf(options.node.split(',')[0]);
  const say = (text) => console.log(`  ${text}`);
  console.log(title);
  await runTrial({ image: IMAGE, bundle: BUNDLE, node, mebibytes, directory, seed, stepMs, say }).then(
    () => console.log(`${title} passed`),
    (error) => {
      process.exitCode = 1;
      console.error(`${title} failed`, error);
    },
  );
}

for (const name of options.only ?? Object.keys(SCENARIOS)) {
  assert.ok(Object.hasOwn(SCENARIOS, name), `--only takes one of ${Object.keys(SCENARIOS).join(', ')}`);
  const scenario = SCENARIOS[name];
  for (const variant of scenario.variants ?? [undefined])
    await inDirectory(undefined, (directory) => (scenario.play ?? play)(name, scenario, variant, directory));
}
// Clients abandon their requests. After that, Node.js can spin for ever in the clean-up of a normal exit.
process.exit();
