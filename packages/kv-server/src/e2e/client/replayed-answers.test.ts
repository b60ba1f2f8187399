import { createClient } from '@seaworthy/client';
import { expect, it, onTestFinished, vi } from 'vitest';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';

const MIB = 1_048_576;
const LONG_ANSWERS = 40;

it('a node that replays its log builds only a few long answers in each tick of the event loop', async () => {
  const cluster = await ServerCluster.create();
  onTestFinished(() => cluster.close());
  await cluster.setMembers('n1');
  {
    await using client = createClient({ endpoints: (await cluster.start('n1')).clientUrl });
    await client.put('long', 'v'.repeat(MIB));
    for (let at = 0; at < LONG_ANSWERS; at++)
      await client.transaction({ then: [{ increment: 'count' }, { get: 'long' }] });
  }
  await cluster.stop('n1');

  const answers = { all: 0, inTick: 0, mostInTick: 0 };
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its object.
  const { apply } = KvStateMachine.prototype;
  const spy = vi.spyOn(KvStateMachine.prototype, 'apply');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: KvStateMachine, entries) {
    const replies = apply.call(this, entries);
    const long = replies.flat().filter((reply) => reply.ok && (reply.answer.result?.length ?? 0) >= MIB);
    answers.all += long.length;
    answers.inTick += long.length;
    answers.mostInTick = Math.max(answers.mostInTick, answers.inTick);
    process.nextTick(() => (answers.inTick = 0));
    return replies;
  });

  await using client = createClient({ endpoints: (await cluster.start('n1')).clientUrl });
  expect((await client.get('count'))?.text).toBe(String(LONG_ANSWERS));
  expect(answers.all).toBe(LONG_ANSWERS);
  expect(answers.mostInTick).toBeLessThan(8);
});
