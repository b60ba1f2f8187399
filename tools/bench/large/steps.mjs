import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import { inBatches, inParallel } from '../load/in-parallel.mjs';
import { MIB } from '../numbers.mjs';
import { keyOf } from './data-set.mjs';
import { memoryOf, settle, usageDuring } from './usage.mjs';

const IN_FLIGHT = 64;
const COMPACTIONS = 4;
const PAGE_KEYS = 500;
const SAMPLED_PAGES = 20;
const WRITES_DURING_LIST = 1000;
/** Below Seaworthy's limit for one request. */
const DELETED_AT_ONCE = 10_000;
const RELEASE_SECONDS = 60;

/** What can follow {@link fill}, in this order. */
export const STEPS = { overwrite, pages, restart, join, delete: deleteAll };

export async function fill({ node, note }, data) {
  const usage = await usageDuring(node, () =>
    inParallel(data.keys, IN_FLIGHT, (number) => data.write(node.client, number)),
  );
  note('fill', { ...usage, retries: node.client.retries });
  note('filled', await sizeOf(node));
}

async function overwrite({ node, note }, data) {
  const { client } = node;
  const { retries } = client;
  const usage = await usageDuring(node, async () => {
    for (let part = 1; part <= COMPACTIONS; part++) {
      // As Kubernetes does, each compaction keeps the history since the one before.
      const revision = await client.revision();
      await inParallel(Math.ceil(data.keys / COMPACTIONS), IN_FLIGHT, () =>
        data.write(client, randomInt(data.keys), part),
      );
      await client.compact(revision);
    }
  });
  note('overwrite', { ...usage, retries: client.retries - retries });
}

async function pages({ node, note }, data) {
  const { client } = node;
  const read = async (page, revision) => {
    const left = data.keys - page * PAGE_KEYS;
    const { entries, count } = await client.range({
      key: page === 0 ? keyOf(0) : `${keyOf(page * PAGE_KEYS - 1)}\0`,
      end: keyOf(data.keys),
      limit: PAGE_KEYS,
      revision,
    });
    assert.deepEqual([entries.length, count], [Math.min(PAGE_KEYS, left), left]);
  };
  const sample = async (name, count, readNext) => {
    const usage = await usageDuring(node, () => inParallel(count, 1, readNext));
    note(name, { 'CPU ms': (usage['CPU s'] * 1000) / count });
  };

  const past = await client.revision();
  await inParallel(WRITES_DURING_LIST, IN_FLIGHT, () => data.write(client, randomInt(data.keys)));
  // Warms the code up.
  await inParallel(SAMPLED_PAGES, 1, () => read(0));
  await settle(node);
  await sample('first page', SAMPLED_PAGES, () => read(0));

  // Where the cost depends on the keys that remain, the pages in the middle have the mean cost.
  const later = Math.floor(data.keys / PAGE_KEYS) - 1;
  const count = Math.min(SAMPLED_PAGES, later);
  if (count < 1) return;
  const before = (later - count) >> 1;
  await read(before, past);
  await sample('later page, past revision', count, (at) => read(before + 1 + at, past));
}

async function restart({ node, note }, data) {
  const revision = await node.client.revision();
  await node.kill();
  node.spawn();
  note('restart', await usageDuring(node, () => node.untilServes(revision)));
  await data.verify(node.client);
}

async function join({ node, learner, admit, note }, data) {
  const revision = await node.client.revision();
  await admit();
  learner.spawn();
  // A learner of etcd refuses linearizable reads.
  const joined = learner.untilServes(revision, { serializable: true });
  const [ofLearner, ofLeader] = await Promise.all(
    [learner, node].map((each) => usageDuring(each, () => joined)),
  );
  delete ofLeader.seconds;
  note('join, learner', ofLearner);
  note('join, leader', ofLeader);
  await data.verify(learner.client);
}

async function deleteAll({ node, note }, data) {
  const { client } = node;
  note('before deleting', await sizeOf(node));
  await inBatches({ to: data.keys, size: DELETED_AT_ONCE, width: 1 }, (numbers) =>
    client.deleteRange(keyOf(numbers[0]), keyOf(numbers.at(-1) + 1)),
  );
  const { count, revision } = await client.range({ limit: 1 });
  assert.equal(count, 0, 'keys are left');
  await client.compact(revision);
  await client.defragment();
  note('defragmented', await sizeOf(node));
  await pause(RELEASE_SECONDS * 1000);
  note(`${RELEASE_SECONDS} s later`, await sizeOf(node));
}

async function sizeOf(node) {
  return { ...memoryOf(node), 'reported MiB': (await node.client.databaseBytes()) / MIB };
}
