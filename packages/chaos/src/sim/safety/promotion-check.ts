import type { Observation } from '../plan.ts';
import { membersOf } from '../world/members.ts';
import { assertProperty, staysLeader, type ObservedNode, type ObservedNodes } from './observed-node.ts';

/**
 * Watches that whoever comes to vote has what there was when it was taken in (thesis §4.2.1): until then, it would count among
 * those whose answers everybody waits for, and have none to give.
 */
export class PromotionCheck {
  /** Where the configuration stands that took each member in. */
  readonly #since = new Map<string, number>();
  /** Who has lost what it had, and knows: its leader may not. */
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
      assertProperty(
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
