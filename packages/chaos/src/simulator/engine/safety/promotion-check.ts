import type { Observation } from '../plan.ts';
import { membersOf } from '../world/members.ts';
import { assertSafety, staysLeader, type ObservedNode, type ObservedNodes } from './observed-node.ts';

/**
 * Checks that a new member becomes a voter only after it has received the log up to the entry that added it (thesis
 * §4.2.1). Before that, it would count towards the size of the quorum without being able to acknowledge entries.
 */
export class PromotionCheck {
  /** For each member, the index of the configuration that added it. */
  readonly #since = new Map<string, number>();
  /** Nodes that lost data, which their leader may not know yet. */
  readonly #exempt = new Set<string>();

  lost(id: string): void {
    this.#exempt.add(id);
  }

  check(leader: Observation, last: ObservedNode | null, seen: ObservedNodes): void {
    if (!staysLeader(last, leader) || last.observation.configuration === leader.configuration) return;
    const { configuration: before, configurationIndex } = last.observation;
    this.#note(membersOf(before), configurationIndex);
    for (const voter of leader.configuration.voters) {
      if (before.voters.includes(voter) || before.outgoing.includes(voter) || this.#exempt.has(voter))
        continue;
      const since = this.#since.get(voter) ?? configurationIndex;
      const has = seen.get(voter)?.observation.durable ?? 0;
      assertSafety(
        has >= since,
        'newcomers-caught-up',
        () =>
          `${leader.id} gives ${voter} a vote, which has ${has} of the ${since} entries there were when it came`,
      );
    }
  }

  #note(members: readonly string[], index: number): void {
    for (const id of this.#since.keys()) if (!members.includes(id)) this.#since.delete(id);
    for (const id of members) if (!this.#since.has(id)) this.#since.set(id, index);
  }
}
