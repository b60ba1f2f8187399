import { decodeRecord } from '@seaworthy/replica/internal';
import { NodeFileSystem, sampleStorage } from '@seaworthy/storage-fs/internal';
import { isFullSweep } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  ask,
  cluster,
  findLeader,
  ProcessCluster,
  startAll,
  startReady,
  untilVoters,
  untilWhileRunning,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

type Marks = NonNullable<ReturnType<typeof decodeRecord>['marks']>;

async function untilMarks(machine: Machine, accept: (marks: Marks) => boolean): Promise<void> {
  const read = async (): Promise<boolean> => {
    const sample = await sampleStorage(machine.directory, new NodeFileSystem());
    const { marks } = decodeRecord(sample?.note as Uint8Array);
    return marks !== undefined && accept(marks);
  };
  await untilWhileRunning(`${machine.name} to store its marks`, read, machine);
}

async function startThree(...flags: readonly string[]) {
  const nodes = await processCluster.machines('n1', 'n2', 'n3');
  const list = [...cluster(...nodes), ...flags];
  await startReady(nodes, ...list);
  const writer = new Writer(...nodes);
  await writer.write();
  await writer.confirm(...nodes);
  const { leader, followers } = await findLeader(...nodes);
  const [victim, witness] = followers as [Machine, Machine];
  return { nodes, list, writer, leader, victim, witness, copy: `${victim.directory}-copy` };
}

describe('a disk that was rolled back to a copy taken while its node was running', () => {
  it.each(isFullSweep() ? ['follower', 'leader'] : ['follower'])(
    'is detected by a restarted follower (rolled-back node: %s)',
    async (role) => {
      const { nodes, list, writer, leader, witness, copy, ...three } = await startThree();
      const [victim, third] = role === 'leader' ? [leader, three.victim] : [three.victim, leader];
      await victim.copyTo(copy);
      await writer.write();
      await writer.confirm(...nodes);
      const commit = (await victim.status())?.commit ?? Infinity;
      await untilMarks(witness, ({ stored }) => (stored[victim.name]?.index ?? 0) >= commit);
      await Promise.all(nodes.map((each) => each.kill()));
      await victim.restoreFrom(copy);

      // The node reaches no peer when it starts, so it learns of the rollback only in its first handshake.
      await victim.start(...list).says(/serving/);
      witness.start(...list);
      expect(await victim.refusal()).toMatch(/old copy of the directory was restored/);
      expect(await victim.start(...list).refusal()).toMatch(/old copy of the directory was restored/);

      await victim.empty();
      await startAll([third, victim], ...list);
      await untilVoters(witness, 'n1', 'n2', 'n3');
      await writer.confirm(...nodes);
    },
  );

  // The remaining cases run only nightly.
  if (!isFullSweep()) return;

  it.each([
    ['entries', []],
    ['a snapshot', ['--snapshot-every-entries', '10', '--keep-entries', '0']],
  ])('makes the former leader exit rather than let %s overwrite its log', async (_, flags) => {
    const { list, writer, leader, victim, witness, copy } = await startThree(...flags);
    await witness.stop();
    await victim.copyTo(copy);
    await writer.write();
    const commit = (await leader.status())?.commit ?? Infinity;
    await untilMarks(leader, ({ committed }) => committed.index >= commit);
    await Promise.all([leader.kill(), victim.kill()]);
    await victim.restoreFrom(copy);
    await startAll([victim, witness], ...list);
    await new Writer(victim, witness).write(40);

    for (let start = 0; start < 2; start++)
      expect(await leader.start(...list).refusal()).toMatch(/has committed entries that n\d lacks/);
    const lostWrites = async (): Promise<string | undefined> => {
      const answers = await Promise.all(
        [victim, witness].map(({ url }) => ask(url, 'GET', '/readyz?verbose')),
      );
      const conditions = answers.flatMap(
        (answer) => (answer?.body['conditions'] ?? []) as { name: string; ok: boolean; detail: string }[],
      );
      return conditions.find(({ name, ok }) => name === 'lost-writes' && !ok)?.detail;
    };
    expect(await untilWhileRunning('the condition', lostWrites, victim, witness)).toContain(
      `${leader.name} has them`,
    );

    // Follow the advice in the error message.
    await Promise.all([victim.stop(), witness.stop()]);
    await leader.run('recover', leader.directory, '--yes');
    await writer.confirm(leader.start());
  });
});
