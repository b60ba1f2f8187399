import { describe, expect, it } from 'vitest';

import { decodeConfiguration } from '../raft/configuration.ts';
import type { Message } from '../raft/message.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  change,
  fits,
  flush,
  forgetLeader,
  only,
  stabilizeAmong,
  stabilizeWithout,
} from '../testing/internal/scripting.ts';

/**
 * Thesis §4.1, as corrected on raft-dev in July 2015. n1 begins a membership change that hardly any node receives. n2
 * is elected by n3 and n4, begins another change, and commits it with n3. If n1 and n4 could then elect n1, as a
 * majority of the configuration that n1 created, the entries that n2 committed would be lost.
 */
describe('raft-dev 2015: two membership changes that were begun by different leaders', () => {
  /** Asks n1 for its change, and keeps the resulting joint configuration from reaching any of the other voters. */
  function afterFirstChange(word: string): ScriptedCluster {
    const cluster = new ScriptedCluster({ size: 4, spares: 2 });
    cluster.elect('n1');
    const accepted = only(change(cluster, 'n1', word), 'membership-accepted');
    expect(accepted).toHaveLength(1);
    cluster.stabilize(({ to, message }) => to !== 'n6' && (to === 'n5' || !carriesNewVoters(message)));
    const { voters, outgoing } = cluster.node('n1').view.configuration;
    expect(voters).not.toEqual(['n1', 'n2', 'n3', 'n4']);
    expect(outgoing).toEqual(['n1', 'n2', 'n3', 'n4']);
    expect(cluster.node('n1').view.configurationIndex).toBeGreaterThan(cluster.node('n1').view.commit);
    return cluster;
  }

  function carriesNewVoters(message: Message): boolean {
    if (message.type !== 'append-request') return false;
    return message.entries.some(({ kind, data }) => {
      const decoded = kind === 'configuration' ? decodeConfiguration(data) : '';
      return typeof decoded !== 'string' && decoded.outgoing.length > 0;
    });
  }

  /**
   * Has n2 elected by n3 and n4. n2 is then asked for its own change twice: before and after it has committed an entry
   * of its term.
   */
  function secondChange(cluster: ScriptedCluster, word: string): void {
    forgetLeader(cluster, 'n2', 'n3', 'n4');
    cluster.step('n2', { type: 'campaign' });
    cluster.stabilize(
      ({ from, to, message }) =>
        ![from, to].some((id) => id === 'n1' || id === 'n5') && message.type !== 'append-request',
    );
    expect(cluster.node('n2').view.role).toBe('leader');
    const early = only(change(cluster, 'n2', word), 'membership-refused');
    expect(early).toMatchObject([{ reason: 'in_progress' }]);
    cluster.tick('n2', 5);
    stabilizeWithout(cluster, 'n1', 'n5');
    expect(cluster.node('n2').view.commit).toBe(cluster.node('n2').view.last);
    expect(only(change(cluster, 'n2', word), 'membership-accepted')).toHaveLength(1);
    // n4 does not receive the change. n2, n3 and the newcomer are a majority of the future members.
    stabilizeAmong(cluster, 'n2', 'n3', 'n6');
  }

  for (const [form, first, second] of [
    ['one is added and one removed', '+n5', '-n1'],
    ['two are added', '+n5', '+n6'],
    ['two are removed', '-n2', '-n1'],
  ] as const) {
    it(`do not commit on disjoint majorities (members: ${form})`, () => {
      const cluster = afterFirstChange(first);
      const led = cluster.node('n1').view;
      secondChange(cluster, second);
      // n2 and n3 are only half of the old members, which is not a majority, so the second change cannot commit yet.
      const { commit, configurationIndex } = cluster.node('n2').view;
      expect(commit).toBeLessThan(configurationIndex);
      // n1 tries to lead again with the nodes that may not know of n2's change.
      for (let attempt = 0; attempt < 4; attempt++) {
        cluster.step('n1', { type: 'step-down' });
        cluster.drop();
        forgetLeader(cluster, 'n1', 'n4', 'n5');
        cluster.step('n1', { type: 'campaign' });
        stabilizeAmong(cluster, 'n1', 'n4', 'n5');
        expect(cluster.node('n1').view.role).not.toBe('leader');
      }
      expect(cluster.node('n1').view.configuration).toEqual(led.configuration);
      // The network heals. The second change completes, and the change that n1 began is discarded.
      forgetLeader(cluster, 'n1', 'n4', 'n5');
      for (let round = 0; round < 25; round++) {
        for (const { id } of cluster.nodes) {
          cluster.tick(id, 2);
          flush(cluster, id);
        }
        cluster.stabilize();
      }
      const leader = cluster.leader?.view;
      expect(leader?.configuration).toMatchObject({ outgoing: [], target: null });
      expect(leader?.commit).toBe(leader?.last);
      const survivors = leader?.configuration.voters ?? [];
      for (const id of survivors) expect(cluster.node(id).termAt(led.configurationIndex)).not.toBe(led.term);
      expect(cluster.network.filter(fits({ type: 'vote-request' }))).toEqual([]);
    });
  }
});
