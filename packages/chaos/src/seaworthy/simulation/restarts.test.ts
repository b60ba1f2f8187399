import { encodeCommand, encodeTransaction, type Reply } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { ScriptedRun } from './scripted-run.test.support.ts';
import type { StoreNode } from './store-program.ts';

const KEY = Buffer.from('k');
/** Longer than an idle node needs to persist its applied index. */
const IDLE_MS = 2_500;

async function write(run: ScriptedRun, command: Uint8Array): Promise<void> {
  let isDone = false;
  run.world.senderTo(run.world.leader as StoreNode)(command, (reply) => (isDone = reply?.ok === true));
  await run.until('the write is acknowledged', () => isDone);
}

async function put(run: ScriptedRun, value: string): Promise<void> {
  await write(run, encodeCommand({ op: 'put', key: KEY, value: Buffer.from(value) }));
}

/** The value that a serializable read returns, or the code of its refusal. */
function readOn({ process }: StoreNode): string | undefined {
  const replies: Reply[] = [];
  const command = encodeCommand({ op: 'get', key: KEY, serializable: true });
  process?.service.execute(command, (reply) => void replies.push(reply), { caller: 'trusted' });
  const [reply] = replies;
  return reply?.ok === true ? Buffer.from(reply.answer.current?.value ?? []).toString() : reply?.refusal.code;
}

async function restartAlone(run: ScriptedRun, survivor: StoreNode): Promise<void> {
  for (const node of run.world.nodes)
    if (node.state !== 'down') node.crash({ random: new SeededRandom(1), chance: 0 });
  survivor.start();
  await run.until('the survivor runs', () => survivor.process !== null);
  await run.pass(IDLE_MS);
}

async function idleCluster(): Promise<{ run: ScriptedRun; leader: StoreNode; follower: StoreNode }> {
  const run = await ScriptedRun.start({ size: 3 });
  await put(run, 'old');
  await run.pass(IDLE_MS);
  const leader = run.world.leader as StoreNode;
  return { run, leader, follower: run.node((leader.number % 3) + 1) };
}

it('a node that was idle serves its data without its peers, however often it restarts', async () => {
  const { run, follower } = await idleCluster();
  await restartAlone(run, follower);
  await restartAlone(run, follower);
  expect(readOn(follower)).toBe('old');
});

it('a leader that lost its majority serves only its committed data after a restart', async () => {
  const { run, leader } = await idleCluster();
  for (const node of run.world.nodes) if (node !== leader) node.crash(null);
  run.world.senderTo(leader)(encodeCommand({ op: 'put', key: KEY, value: KEY }), () => undefined);
  await run.pass(2 * IDLE_MS);
  await restartAlone(run, leader);
  expect(readOn(leader)).toBe('old');
});

it('a node that crashed right after a write refuses reads until a majority is back', async () => {
  const { run, leader, follower } = await idleCluster();
  await put(run, 'new');
  await restartAlone(run, leader);
  expect(readOn(leader)).toBe('not_leader');
  follower.start();
  await run.until('the node serves again', () => readOn(leader) === 'new');
});

/** An idle cluster whose leader writes the time into the log every two seconds. */
async function clusterWithLease(): ReturnType<typeof idleCluster> {
  const cluster = await idleCluster();
  const { run } = cluster;
  const body = encodeTransaction({ if: [], then: [{ do: 'grant', lease: 0, ttlMs: 3_600_000 }], else: [] });
  await write(run, encodeCommand({ op: 'txn', body }));
  await run.pass(IDLE_MS);
  return cluster;
}

function indexOn({ process }: StoreNode, step: 'last' | 'durable' | 'commit' | 'applied'): number {
  const node = process?.node?.inspect();
  return (step === 'applied' ? node?.applied : node?.view[step]) ?? 0;
}

describe.each(['leader', 'follower'] as const)('an idle %s in a cluster with a lease', (role) => {
  it.each(['last', 'durable', 'commit', 'applied'] as const)(
    'serves its data alone after a crash while the time is being logged (the entry has reached the %s index)',
    async (step) => {
      const { run, [role]: node } = await clusterWithLease();
      const before = indexOn(node, 'last');
      await run.until('the time is written', () => indexOn(node, step) > before);
      await restartAlone(run, node);
      expect(readOn(node)).toBe('old');
    },
  );

  it('keeps applying entries when its disk is full', async () => {
    const { run, [role]: node } = await clusterWithLease();
    const before = indexOn(node, 'last');
    node.limitDisk(0);
    await run.until('the node applies further entries', () => indexOn(node, 'applied') > before + 8);
    await restartAlone(run, node);
    expect(readOn(node)).toBe('not_leader');
  });
});
