import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { inMib, MIB, until, withDeadline } from '@seaworthy/test-support';

import { NODES } from '../container-cluster.mjs';
import { fillQuota, withGrpc } from './fill.mjs';
import { startOverwriting } from './overwrite.mjs';

const QUOTA_SHARE = 0.95;
const LEAST_MS = 10_000;
/**
 * The writes end after a time limit, even if the join or the backup has not finished. The limit grows with the quota,
 * and is at least this long.
 */
const LEAST_LOAD_MS = 35_000;
const LOAD_MS_PER_MIB = 150;
const MOST_MS = 900_000;
const POLL_MS = 2000;
const JOINER = 'n4';

/**
 * Overwrites a nearly full store as fast as possible while a node joins and a backup is taken, and then restarts all
 * nodes.
 */
export async function saturate(place, valueBytes) {
  const { cluster, say } = place;
  const { keys, used, quota } = await fillQuota(cluster, QUOTA_SHARE, valueBytes);
  await say(`${keys} values of ${valueBytes} B use ${inMib(used)} of ${inMib(quota)}`);

  const stop = startOverwriting(cluster, keys, valueBytes);
  const over = new AbortController();
  let stopping;
  const stopOnce = () => (stopping ??= stop());
  try {
    await cluster.launch(JOINER);
    const work = Promise.all([
      untilVoter(place, over.signal),
      backUp(place, keys, over.signal),
      pause(LEAST_MS),
    ]);
    // The writes need a time limit, because a node that shares its cores with the other nodes and their clients may
    // never catch up with the log.
    const loadMs = Math.max(LEAST_LOAD_MS, (LOAD_MS_PER_MIB * quota) / MIB);
    void pause(loadMs, undefined, { signal: over.signal })
      .then(stopOnce)
      .then(() => say('the writes end early'))
      .catch(() => undefined);
    await withDeadline(
      'the join and the backup',
      Promise.race([work, failWhenOneEnds(cluster, over.signal)]),
      { timeoutMs: MOST_MS },
    );
  } finally {
    over.abort();
    await stopOnce();
  }
  const { bytes, errors, retries } = await stopOnce();
  await say(
    `overwrote ${inMib(bytes.native)} natively and ${inMib(bytes.grpc)} by gRPC, ` +
      `which retried ${retries} times; errors: ${JSON.stringify(errors)}`,
  );
  assert.ok(bytes.native > 0 && bytes.grpc > 0, 'a client could write nothing');

  await cluster.kill(cluster.nodes);
  await cluster.start(cluster.nodes);
  for (const node of cluster.nodes) {
    const read = () => withGrpc(cluster, node, (client) => client.range({ limit: 1 }));
    const { count } = await until(`a read at ${node}`, read, { retryOnError: true });
    assert.equal(count, keys, `${node} has ${count} of ${keys} keys`);
  }
  await say('killed and restarted with all keys');
}

async function failWhenOneEnds(cluster, signal) {
  for (;;) {
    await pause(POLL_MS, undefined, { signal });
    for (const node of cluster.nodes) await cluster.measure(node);
  }
}

async function untilVoter({ cluster, say }, signal) {
  const votes = async () => {
    const { members } = JSON.parse((await cluster.request(NODES[0], '/v1/members')).body);
    return members.some(({ name, role }) => name === JOINER && role === 'voter');
  };
  while (!(await votes().catch(() => false))) await pause(POLL_MS, undefined, { signal });
  await say(`${JOINER} has joined and votes`);
}

async function backUp({ kv, say, directory }, keys, signal) {
  for (let retries = 0; ; retries++) {
    const header = await kv.backup(join(directory, 'backup'), { signal }).catch(async (error) => {
      await pause(POLL_MS, undefined, { signal });
      await say(`the backup failed: ${error.message}`);
    });
    if (header === undefined) continue;
    assert.equal(header.keys, keys, 'the backup lacks keys');
    return say(`backed up; retries: ${retries}`);
  }
}
