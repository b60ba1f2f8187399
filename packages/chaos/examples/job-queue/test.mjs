// Runs the job queue of `@seaworthy/replica`, with its service and its client, under simulated faults: `node test.mjs`.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { simulate } from '@seaworthy/chaos/simulator';
import { ILLEGAL } from '@seaworthy/porcupine';

import { QueueClient } from '../../../replica/examples/job-queue/client.mjs';
import { JobQueue } from '../../../replica/examples/job-queue/queue.mjs';
import { handle } from '../../../replica/examples/job-queue/service.mjs';

const VISIBILITY_MS = 200;

/**
 * `enqueue` returns the next number, and `inspect` the last. An undefined output is an unknown outcome.
 * @type {import('@seaworthy/porcupine').Model<number, string, unknown>}
 */
const model = {
  name: 'job numbers',
  init: () => 0,
  step(count, input, output) {
    if (input !== 'enqueue' && input !== 'inspect') return count;
    const next = input === 'enqueue' ? count + 1 : count;
    return output === undefined || output === next ? next : ILLEGAL;
  },
};

/** @param {import('@seaworthy/chaos/simulator').SimulatedClient<JobQueue, { open: Set<string>, claims: Map<string, any> }>} client */
async function workload({ id, replica, random, sleep, record, shared, isRunning }) {
  // Each attempt reaches another member, as behind a load balancer.
  const queue = new QueueClient([(request) => handle(replica(), request)], { sleep, attempts: Infinity });
  for (let count = 1; isRunning(); count++) {
    const payload = `job ${count} of client ${id}`;
    shared.open.add(payload); // Another client may complete the job before `enqueue` returns.
    await record('enqueue', async () => Number(await queue.enqueue(payload)));
    await record('inspect', async () => (await queue.inspect()).enqueued);

    const job = await record('claim', () => queue.claim(VISIBILITY_MS));
    if (job === null) continue;
    shared.claims.set(`${job.id}.${job.attempt}`, job);
    // Some workers abandon their jobs, and the faults make others too slow.
    if (random.chance(0.3)) continue;
    if (await record('complete', () => queue.complete(job)))
      assert.ok(shared.open.delete(job.payload), `${job.payload} was completed twice`);
  }
}

test('the job queue keeps its promises under faults', async (t) => {
  const summary = await simulate({
    stateMachine: () => new JobQueue(),
    workload,
    model,
    invariants: {
      'no job is enqueued twice': ({ jobs }) =>
        new Set([...jobs.values()].map((job) => job.payload)).size === jobs.size,
    },
    shared: () => ({ open: new Set(), claims: new Map() }),
    atEnd({ jobs }, { open, claims }) {
      assert.deepEqual(new Set([...jobs.values()].map((job) => job.payload)), open);
      for (const { id, attempt, visibleAt } of claims.values()) {
        const hiddenUntil = claims.get(`${id}.${attempt - 1}`)?.visibleAt ?? 0;
        assert.ok(visibleAt - VISIBILITY_MS >= hiddenUntil, `two workers held job ${id} at once`);
      }
    },
    seeds: 10,
  });
  t.diagnostic(summary.text);
});
