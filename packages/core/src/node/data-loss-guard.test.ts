import { describe, expect, it } from 'vitest';

import { logIndex, type LogPosition } from '../raft/types.ts';
import { MemoryLogStore } from '../testing/memory-log-store.ts';
import { RunningCluster, type RunningMember } from '../testing/internal/running-cluster.ts';
import type { NodeEvent, NodeOptions } from './types.ts';

/** Only the leader and `holder` have the acknowledged write "w"; `late` is cut off. */
async function withWrite(options: Partial<NodeOptions<string>> = {}) {
  const events: NodeEvent[] = [];
  const onEvent = (event: NodeEvent): void => void events.push(event);
  const cluster = new RunningCluster(3, { options: Object.assign(options, { onEvent }) });
  await cluster.start();
  const leader = await cluster.leader();
  await cluster.propose(leader, 'a');
  await cluster.until(() => cluster.members.every(({ machine }) => machine.text === 'a'));
  const [holder, late] = cluster.members.filter((member) => member !== leader) as [
    RunningMember,
    RunningMember,
  ];
  const copy = new MemoryLogStore();
  await copy.append(await holder.log.load());
  cluster.hub.cut.add(late.id);
  expect(await cluster.propose(leader, 'w')).toMatchObject({ ok: true });
  await holder.node.stop();
  const warnings = () => events.filter((event) => event.type === 'warning');
  const run = async (ms: number): Promise<void> => {
    const end = cluster.clock.monotonicNow() + ms;
    await cluster.clock.advanceUntil(() => cluster.clock.monotonicNow() >= end, 2 * ms, 50);
  };
  const loseLeader = async (): Promise<void> => {
    await leader.node.stop();
    cluster.hub.cut.clear();
    await run(3_000);
  };
  const expectWriteSurvives = async (): Promise<void> => {
    expect(cluster.members.map(({ node }) => node.status().role)).not.toContain('leader');
    await cluster.restart(leader.id);
    await cluster.until(() => cluster.members.every(({ machine }) => machine.text === 'aw'));
  };
  return { cluster, leader, holder, late, copy, warnings, run, loseLeader, expectWriteSurvives };
}

describe('a member that loses its data and rejoins with the same id', () => {
  it.each(['an empty', 'an older'])(
    'votes for no node that lacks an acknowledged write, once a heartbeat has revealed that it has %s disk',
    async (kind) => {
      const { cluster, holder, copy, warnings, loseLeader, expectWriteSurvives } = await withWrite();
      if (kind === 'an empty') await cluster.start(holder.id);
      else {
        Object.assign(holder, { log: copy });
        await cluster.restart(holder.id);
      }
      await cluster.until(() => warnings().length > 0);
      expect(warnings()).toMatchObject([
        { code: 'data_lost', node: holder.id, message: expect.stringMatching(/startReplica/) as string },
      ]);
      await loseLeader();
      await expectWriteSurvives();
    },
  );

  it('is detected by the leader, and can still elect a node that has all entries', async () => {
    const { cluster, leader, holder, late, warnings, loseLeader } = await withWrite();
    cluster.hub.cut.clear();
    await cluster.start(holder.id);
    await cluster.propose(leader, 'x');
    await cluster.propose(leader, 'y');
    await cluster.until(() =>
      warnings().some(({ message }) => message.includes('now has entries only up to 0')),
    );
    await loseLeader();
    expect((await cluster.leader()).id).toBe(late.id);
    await cluster.until(() => cluster.member(holder.id).machine.text === 'awxy');
  });

  it('warns when it votes with an empty log', async () => {
    const { cluster, leader, holder, late, warnings } = await withWrite();
    cluster.hub.cut.clear();
    cluster.hub.cut.add(leader.id);
    await cluster.start(holder.id);
    await cluster.until(() => late.node.status().role === 'leader');
    expect(warnings()).toMatchObject([{ code: 'empty_voter', node: holder.id }]);
    cluster.hub.cut.clear();
    await cluster.until(() => warnings().some(({ code }) => code === 'history_conflict'));
  });

  it.each([
    ['keeps what it is told was committed', true],
    ['ignores a committed position that its log does not hold', false],
  ])('can help to elect another leader (case: after a restart, the former leader %s)', async (_, isHeld) => {
    const options: { committed?: LogPosition } = {};
    const { cluster, leader, holder, late, warnings, run, loseLeader } = await withWrite(options);
    const { term, commit } = leader.node.status();
    await loseLeader();
    await cluster.start(holder.id);
    await cluster.until(() => late.node.status().role === 'leader');
    options.committed = { term, index: logIndex(isHeld ? commit : commit + 1) };
    await cluster.restart(leader.id);
    await run(3_000);
    expect(warnings().some(({ code }) => code === 'history_conflict')).toBe(isHeld);
    expect(cluster.member(leader.id).node.inspect().termAt(commit) === term).toBe(isHeld);
  });

  it('abstains while its log is empty if voteWhenEmpty is false', async () => {
    const { cluster, holder, warnings, run, loseLeader, expectWriteSurvives } = await withWrite({
      voteWhenEmpty: false,
    });
    await loseLeader();
    await cluster.start(holder.id);
    await run(3_000);
    expect(warnings()).toMatchObject([{ code: 'empty_voter', node: holder.id }]);
    await expectWriteSurvives();
  });
});
