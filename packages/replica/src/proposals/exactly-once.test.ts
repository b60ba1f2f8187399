import { SeededRandom } from '@seaworthy/core/testing';
import { share } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { ReplicaError, type ProposalId } from '../errors.ts';
import { TestCluster } from './cluster.test.support.ts';

interface Proposed {
  /** The command's position among all commands, if it was acknowledged. */
  count?: number;
  retry?: ProposalId | undefined;
  /** The member to which the command was proposed, if the first call succeeded. */
  through?: object;
}

it.each(Array.from({ length: share(10) }, (_, at) => at + 1))(
  'the cluster runs each command once and in order despite leader changes, restarts and snapshots (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const cluster = await TestCluster.start({ seed });
    const proposed: Proposed[] = [];
    const calls: Promise<void>[] = [];
    const propose = async (command: number, timeoutMs: number): Promise<void> => {
      const entry = (proposed[command] ??= {});
      const member = random.pick(cluster.members);
      try {
        const { count } = await member.calls.propose(command, { timeoutMs, ...entry.retry });
        proposed[command] = entry.retry === undefined ? { count, through: member } : { count };
      } catch (error) {
        if (!(error instanceof ReplicaError)) throw error;
        expect(['outcome_unknown', 'timeout', 'stopped']).toContain(error.code);
        entry.retry ??= error.retry;
      }
    };

    for (let round = 0; round < 40; round++) {
      for (let count = random.below(25); count > 0; count--)
        calls.push(propose(proposed.length, random.pick([15, 300, 5_000])));
      cluster.clock.advance(random.below(3));
      const at = random.below(3);
      const fault = random.below(6);
      if (fault === 0) await cluster.restart(at);
      else if (fault === 1) cluster.hub.cut.add(cluster.at(at).id);
      else if (fault === 2) cluster.at(at).node.campaign();
      else if (fault === 3) void cluster.at(at).node.takeSnapshot();
      else cluster.hub.cut.clear();
      await cluster.wait(random.pick([0, 40, 700]));
    }
    cluster.hub.cut.clear();
    await cluster.run(Promise.all(calls));
    const unknown = [...proposed.keys()].filter((command) => proposed[command]?.retry !== undefined);
    expect(unknown.length).toBeGreaterThan(0);
    await cluster.run(Promise.all(unknown.map((command) => propose(command, 30_000))));

    const expected: number[] = [];
    const latest = new Map<object, number>();
    for (const [command, { count, retry, through }] of proposed.entries()) {
      expect(retry).toBeUndefined();
      if (count === undefined) continue;
      expect(expected[count - 1]).toBeUndefined();
      expected[count - 1] = command;
      if (through === undefined) continue;
      expect(count).toBeGreaterThan(latest.get(through) ?? 0);
      latest.set(through, count);
    }
    for (const member of cluster.members) expect(await cluster.items(member)).toEqual(expected);
    expect(new Set(cluster.members.map(({ machine }) => machine.resultsChecksum?.value)).size).toBe(1);
  },
);
