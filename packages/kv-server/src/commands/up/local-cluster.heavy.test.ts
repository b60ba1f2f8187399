import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { systemClock } from '@seaworthy/core';
import { freeBasePort, until } from '@seaworthy/test-support';
import { afterEach, expect, it } from 'vitest';

import { writeServerBundle } from '../../testing/server-bundle.ts';
import type { ChildNode } from './child-node.ts';
import { LocalCluster } from './local-cluster.ts';
import { formatTable, leaderAmong, type Row } from './table.ts';
import { PEER_PORT_OFFSET } from './topology.ts';

let directory: string;
let program: string;
let cluster: LocalCluster;
let lastTable = '';
const started: string[] = [];

async function create(nodes: number): Promise<void> {
  started.length = 0;
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-local-'));
  program = join(directory, 'server.mjs');
  await writeServerBundle(program);
  const basePort = await freeBasePort(4, PEER_PORT_OFFSET);
  cluster = new LocalCluster({
    topology: { nodes, basePort, joined: [], removed: [] },
    directory,
    program: [program],
    clock: systemClock,
    onStart: ({ id }: ChildNode) => started.push(id),
  });
}

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    process.stderr.write(`after starts of ${started.join()}:\n${lastTable}\n`);
  cluster.killAll();
  await rm(directory, { recursive: true });
});

/** Polls until the table of nodes satisfies `isWanted`. */
async function untilTable(
  what: string,
  isWanted: (table: string, rows: readonly Row[]) => boolean,
): Promise<readonly Row[]> {
  const probe = async (): Promise<readonly Row[] | undefined> => {
    const rows = await cluster.poll();
    lastTable = formatTable(rows, 200).join('\n');
    if (isWanted(lastTable, rows)) return rows;
    for (const child of cluster.names.flatMap((name) => cluster.child(name) ?? []))
      if (child.hasEnded && !child.isStopping)
        throw new Error(`${child.id} ended by itself:\n${child.logTail()}`);
    return undefined;
  };
  return await until(what, probe, { details: () => lastTable });
}

/** Every node is a voter and follows the same leader. */
const allVote = (count: number) => (_: string, rows: readonly Row[]) => {
  const leader = leaderAmong(rows);
  const voters = rows.filter(
    ({ state }) =>
      state.kind === 'status' &&
      state.status.leader === leader?.node &&
      leader?.voters.includes(state.status.node),
  );
  return leader?.voters.length === count && voters.length === count;
};

it('a local cluster of one node restarts that node to grow', async () => {
  await create(1);
  cluster.start('n1');
  await untilTable('n1 to lead', allVote(1));
  await cluster.add();
  expect(started).toEqual(['n1', 'n2', 'n1']);
  await untilTable('2 voters that follow one leader', allVote(2));
});

it('a local cluster lets the user manage its nodes, and remembers them at the next start', async () => {
  await create(3);
  for (const name of cluster.names) cluster.start(name);
  await expect(cluster.add()).rejects.toThrow(/requires a leader/);
  await untilTable('3 voters that follow one leader', allVote(3));

  expect(await cluster.add()).toMatch(/^n4 /);
  await untilTable('4 voters that follow one leader', allVote(4));

  // On a busy machine, another node may be elected before the next poll.
  await until('n2 to lead', async () => {
    await cluster.lead('n2');
    return leaderAmong(await untilTable('4 voters that follow one leader', allVote(4)))?.node === 'n2';
  });
  await cluster.startOrStop('n2');
  await untilTable(
    'n2 to stop and another to lead',
    (table) => /n2 +stopped/.test(table) && /n[134] +leader/.test(table),
  );
  await cluster.startOrStop('n2');
  await untilTable('4 voters that follow one leader', allVote(4));

  await cluster.kill('n3');
  await expect(cluster.kill('n3')).rejects.toThrow('n3 is not running');
  // Wiping a node requires three of the four nodes to keep running.
  await cluster.kill('n4');
  await expect(cluster.empty('n3')).rejects.toThrow(/requires 3 other/);
  await cluster.startOrStop('n4');
  await untilTable(
    'n4 to be back, and a leader',
    (table) => /n4 +(follower|leader)/.test(table) && /n\d +leader/.test(table),
  );
  await cluster.empty('n3');
  const rows = await untilTable('4 voters that follow one leader', allVote(4));
  expect(leaderAmong(rows)?.voters.join()).toMatch(/n3\.\.\w{8}/);

  expect(await cluster.remove('n1')).toMatch(/n1 was removed .*n1\.old$/);
  await untilTable('3 voters that follow one leader', allVote(3));
  expect(await cluster.stop()).toBe(true);
  expect(cluster.names).toEqual(['n2', 'n3', 'n4']);
  expect(started).toEqual(['n1', 'n2', 'n3', 'n4', 'n2', 'n4', 'n3']);
  expect(JSON.parse(await readFile(join(directory, 'cluster.json'), 'utf8'))).toMatchObject({
    joined: ['n4'],
    removed: ['n1'],
  });
  expect(await readdir(directory)).toEqual(expect.arrayContaining(['n1.old', 'n2', 'n3', 'n3.old', 'n4']));
});
