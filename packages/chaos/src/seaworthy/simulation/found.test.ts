// Regression tests for bugs that simulations found, and that need a whole cluster to reproduce.
// `tools/detection/seaworthy/regressions` undoes each fix, and requires the corresponding test to fail.
import { encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { rotIn } from '../../simulator/engine/world/aimed-rot.ts';
import { ScriptedRun } from './scripted-run.test.support.ts';
import type { StoreNode } from './store-program.ts';

/** Longer than a leader stays connected to a member that it has removed. */
const DISCONNECT_MS = 15_000;
const KEY = Buffer.from('a');

async function firstReplyToWatch(run: ScriptedRun, { process }: StoreNode): Promise<Reply | undefined> {
  const range = { key: KEY, end: Buffer.from('b') };
  const body = encodeWatch({ range, since: 1, waitMs: 100, previous: false, only: 'all', stays: true });
  const replies: Reply[] = [];
  process?.service.openWatch(encodeCommand({ op: 'watch', body }), (reply) => void replies.push(reply), {
    caller: 'trusted',
  });
  await run.until('the watch is answered', () => replies.length > 0);
  return replies[0];
}

describe('a server', () => {
  it('stops once it learns that it was removed as a learner during a partition', async () => {
    const run = await ScriptedRun.start({ spares: 1, changedBy: 'operators' });
    await run.join(2, 'learner');
    await run.settle();
    await run.isolate(2);
    await run.remove(2);
    await run.pass(DISCONNECT_MS);
    run.faults.healAll();
    await run.until('n2 stops', () => run.node(2).state === 'refused');
  });

  it('stops if it was removed before it received its first entry', async () => {
    const run = await ScriptedRun.start({ spares: 1, changedBy: 'operators' });
    await run.join(2, 'learner');
    await run.until('n2 is admitted', () => run.node(2).id !== 'n2');
    await run.isolate(2);
    await run.until('n2 runs with an empty log', () => run.node(2).process?.node?.status().last === 0);
    await run.remove(2);
    await run.pass(DISCONNECT_MS);
    run.faults.healAll();
    await run.until('n2 stops', () => run.node(2).state === 'refused');
  });

  it('serves no watch until it has applied its own admission', async () => {
    // With one entry in each message, the new node applies the log in several steps.
    const run = await ScriptedRun.start({ spares: 1, changedBy: 'operators', maxAppendBytes: 1 });
    const appliedOn = (node: number): number => run.node(node).process?.node?.status().applied ?? 0;
    const send = run.world.senderTo(run.node(1));
    for (let write = 0; write < 20; write++) {
      send(encodeCommand({ op: 'put', key: KEY, value: KEY }), () => undefined);
      await run.pass(100);
    }
    const beforeAdmission = appliedOn(1);
    await run.join(2, 'learner');
    await run.until('n2 replays the writes', () => appliedOn(2) >= 10 && appliedOn(2) <= beforeAdmission);
    expect(await firstReplyToWatch(run, run.node(2))).toMatchObject({
      ok: false,
      refusal: { message: expect.stringContaining('has not caught up') as string },
    });
    await run.settle();
    expect(await firstReplyToWatch(run, run.node(2))).toMatchObject({ ok: true });
  });

  it('catches up when all other members were replaced while it was down', async () => {
    const run = await ScriptedRun.start({ size: 5, changedBy: 'operators' });
    run.node(5).crash(null);
    for (const node of [1, 2, 3, 4]) {
      await run.inject({ type: 'emptied-disk', nodes: [node], forMs: 100 });
      await run.until(`n${node} has a new id`, () => run.node(node).id !== `n${node}`);
      await run.settle();
    }
    run.node(5).start();
    await run.until('n5 catches up', () => run.hasCaughtUp(run.node(5)));
  });

  it('gets a new id when it joins again with an empty directory', async () => {
    const run = await ScriptedRun.start({ spares: 1, changedBy: 'operators' });
    await run.join(2, 'learner');
    await run.settle();
    const { id } = run.node(2);
    await run.remove(2);
    await run.until('n2 stops', () => run.node(2).state === 'refused');
    await run.join(2, 'learner');
    await run.until('n2 is admitted again', () => run.members.length === 2);
    expect(run.members).not.toContain(id);
  });

  it("can be added by a leader that is not listed in the server's own options", async () => {
    const run = await ScriptedRun.start({ spares: 2 });
    await run.inject({ type: 'membership', add: [2], addLearners: [], remove: [] });
    await run.until('n2 votes', () => run.node(2).configuration?.configuration.voters.length === 2);
    await run.settle();
    await run.inject({ type: 'transfer', to: 2 });
    await run.until('n2 leads', () => run.world.leader === run.node(2));
    await run.settle();
    await run.inject({ type: 'membership', add: [], addLearners: [3], remove: [] });
    await run.until('n3 catches up', () => run.hasCaughtUp(run.node(3)));
  });
});

describe('simulated operators', () => {
  it('point a joining node at the leader if all members that the node knows have left', async () => {
    const run = await ScriptedRun.start({ spares: 2, changedBy: 'operators' });
    await run.isolate(3);
    await run.join(3, 'voter');
    await run.join(2, 'voter');
    await run.until('n2 votes', () => run.node(2).configuration?.configuration.voters.length === 2);
    await run.remove(1);
    await run.until('n1 stops', () => run.node(1).state === 'refused');
    run.faults.healAll();
    await run.until('n3 catches up', () => run.hasCaughtUp(run.node(3)));
  });

  it('remove a leftover member even if there was no leader at their first attempt', async () => {
    const run = await ScriptedRun.start({ spares: 1, changedBy: 'operators' });
    await run.inject({ type: 'membership', add: [], addLearners: [2], remove: [] });
    await run.until('n2 is added', () => run.members.includes('n2') && run.hasCaughtUp(run.node(1)));
    run.node(1).crash(null);
    run.faults.healAll();
    await run.until('n2 is removed', () => run.members.join() === 'n1');
  });

  it('make the sole founding node rejoin the others after its disk is emptied', async () => {
    const run = await ScriptedRun.start({ spares: 2, changedBy: 'operators' });
    for (const node of [2, 3]) {
      await run.join(node, 'voter');
      await run.settle();
    }
    await run.inject({ type: 'emptied-disk', nodes: [1], forMs: 100 });
    await run.until('n1 has a new id', () => run.node(1).id !== 'n1');
    await run.settle();
  });
});

describe('the fault injector', () => {
  it('also heals the links to clients when it heals all faults', async () => {
    const link = { minDelayMs: 1, maxDelayMs: 1, loss: 1, duplication: 0, reordering: 0 };
    const run = await ScriptedRun.start({ link });
    const send = run.world.senderTo(run.node(1));
    const answered: string[] = [];
    send(encodeCommand({ op: 'put', key: KEY, value: KEY }), () => void answered.push('before'));
    await run.pass(1_000);
    run.faults.healAll();
    send(encodeCommand({ op: 'put', key: KEY, value: KEY }), () => void answered.push('after'));
    await run.pass(1_000);
    expect(answered).toEqual(['after']);
  });
});

describe('a simulated node', () => {
  it('counts as lost when its damaged disk is refused as outdated', async () => {
    const run = await ScriptedRun.start({ size: 3 });
    const node = run.node(3);
    const older = node.disk.copy();
    node.crash(null);
    node.start();
    await run.settle();
    node.crash(null);
    // The older copy simulates damage that drops the last writes without a trace.
    node.replaceDisk(older);
    node.damaged = true;
    node.start();
    await run.until('n3 is lost', () => node.state === 'lost');
  });

  it('restarts after a shutdown that timed out on a slow disk', async () => {
    const run = await ScriptedRun.start();
    const node = run.node(1);
    node.diskFactor = 1e9;
    node.stop();
    await run.until('n1 is down', () => node.state === 'down');
    run.faults.healAll();
    await run.settle();
  });

  it('recovers if an interrupted start has already set its damaged snapshot aside', async () => {
    const run = await ScriptedRun.start({ size: 3 });
    const node = run.node(3);
    await run.inject({ type: 'snapshot', node: 3 });
    await run.until('n3 has a snapshot', () => run.world.exercised.snapshotsTaken > 0);
    node.crash(null);
    rotIn(node.disk, 'snapshot', new SeededRandom(1));
    node.damaged = true;
    node.start();
    await run.until('n3 has read its disk', () => node.state === 'starting' && 'reached' in node.facts);
    node.crash(null);
    node.start();
    await run.settle();
    expect(run.world.exercised.repairs).toBe(1);
  });
});
