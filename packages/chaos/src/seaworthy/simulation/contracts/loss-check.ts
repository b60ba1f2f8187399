import type { Effect, Input, LogPosition, LostEntries, RaftView } from '@seaworthy/core';

import { describePosition, reaches } from './log-store-check.ts';
import { assertContract } from './properties.ts';

/**
 * Observes one process whose log may lack entries that it had acknowledged. If such a node votes wrongly, data is lost
 * only in the rare case that this vote decides an election. This check therefore reports the wrong vote itself.
 */
export class LossCheck {
  /**
   * Where the log ended before the damage, according to the simulator. Null once the log has grown back to that point.
   */
  #owed: LogPosition | null;
  /** The entries that the node itself considered lost before the current step. */
  #lost: LostEntries | null;

  constructor(owed: LogPosition | null, { lost }: RaftView) {
    this.#owed = owed;
    this.#lost = lost;
  }

  /** Whether any entries are missing, so that steps need to be checked. */
  get isNeeded(): boolean {
    return this.#owed !== null || this.#lost !== null;
  }

  /** `last`: where the log ends after the step. */
  look(input: Input, effects: readonly Effect[], view: RaftView, last: LogPosition): void {
    if (input.type === 'receive' && 'last' in input.message && effects.some(grantsVote))
      this.#assertMaySupport(view, input.from, input.message.last);
    if (this.#owed !== null && reaches(last, this.#owed)) this.#owed = null;
    this.#lost = view.lost;
    const owed = this.#owed;
    if (owed !== null)
      assertContract(
        view.lost !== null,
        'loss-known',
        () =>
          `${view.id} had acknowledged ${describePosition(owed)}, and takes its log for whole at ${describePosition(last)}`,
      );
    assertContract(
      view.lost === null || view.role === 'follower',
      'vote-after-loss',
      () => `${view.id} is a ${view.role}, though its log lacks entries that it had acknowledged`,
    );
  }

  #assertMaySupport({ id }: RaftView, candidate: string, last: LogPosition): void {
    const ends = [this.#owed ?? [], this.#lost === null ? [] : [this.#lost.last]].flat();
    for (const end of ends)
      assertContract(
        end !== null && reaches(last, end),
        'vote-after-loss',
        () =>
          `${id} has lost entries up to ${end === null ? 'an unknown index' : describePosition(end)}, and supports ${candidate}, whose log ends at ${describePosition(last)}`,
      );
  }
}

function grantsVote(effect: Effect): boolean {
  return effect.type === 'send' && 'granted' in effect.message && effect.message.granted;
}
