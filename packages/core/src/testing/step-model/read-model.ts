import type { NodeId } from '../../raft/types.ts';
import type { LogModel } from './log-model.ts';
import { allow, decides, received, type Step } from './step.ts';

interface Asked {
  /** The highest index that was committed, or that a follower was allowed to commit, when the read arrived. */
  readonly commit: number;
  /**
   * The first round that counts for this read, because it was sent after the read arrived. A majority must answer it.
   */
  readonly round: number;
  /** The follower that forwarded the read. Its request proves that it was in the leader's term after the read began. */
  readonly follower: NodeId | null;
}

/**
 * Checks linearizable reads (thesis §6.4). A majority must answer the leader after the read arrives, and the read must
 * see everything that was committed when it arrived.
 */
export class ReadModel {
  readonly #hasLeases: boolean;
  /** The pending reads by name. The same read may be requested more than once. */
  readonly #asked = new Map<string, Asked[]>();
  readonly #answered = new Map<NodeId, number>();
  #round = 0;
  #announced = 0;

  constructor(hasLeases: boolean) {
    this.#hasLeases = hasLeases;
  }

  look(step: Step, log: LogModel): void {
    const { input, before, effects } = step;
    if (before.role !== 'leader') {
      // Check the size first, because clearing a map allocates a new table and most steps take this branch.
      if (this.#asked.size > 0) this.#asked.clear();
      if (this.#answered.size > 0) this.#answered.clear();
      this.#round = 0;
      this.#announced = 0;
    }
    const name = nameOf(step);
    if (name !== null && before.role === 'leader') {
      const follower = input.type === 'receive' ? input.from : null;
      const asked = { commit: Math.max(before.commit, this.#announced), round: this.#round + 1, follower };
      this.#asked.set(name, [...(this.#asked.get(name) ?? []), asked]);
    }
    if (input.type === 'receive' && 'round' in input.message && input.message.term === before.term)
      this.#answered.set(input.from, Math.max(input.message.round, this.#answered.get(input.from) ?? 0));
    for (const effect of effects) {
      if (effect.type === 'send' && 'round' in effect.message)
        this.#round = Math.max(this.#round, effect.message.round);
      else if (effect.type === 'send' && effect.message.type === 'early-commit')
        this.#announced = Math.max(this.#announced, effect.message.index);
      else if (effect.type === 'read-ready') this.#answers(step, log, `own ${effect.id}`, effect.index);
      if (effect.type !== 'send' || effect.message.type !== 'read-response') continue;
      const { incarnation, id, index } = effect.message;
      this.#answers(step, log, `${effect.to} ${incarnation} ${id}`, index);
    }
  }

  #answers(step: Step, log: LogModel, name: string, index: number): void {
    const { before, after } = step;
    const told = received(step, 'read-response');
    if (told !== null) return allow(index >= told.index, step, () => `reads at ${index}, not ${told.index}`);
    const waiting = this.#asked.get(name) ?? [];
    // After a change of the members, a repeated request may be answered at once, while the first one still waits.
    const asked = nameOf(step) === name ? waiting.pop() : waiting.shift();
    if (waiting.length === 0) this.#asked.delete(name);
    const confirmed = (configuration: typeof before.configuration): boolean =>
      decides(configuration, (voter) => {
        if (voter === before.id || voter === asked?.follower) return true;
        return (this.#answered.get(voter) ?? 0) >= (asked?.round ?? Infinity);
      });
    allow(
      asked !== undefined &&
        index >= asked.commit &&
        log.termAt(after.commit) === before.term &&
        (this.#hasLeases || confirmed(before.configuration) || confirmed(after.configuration)),
      step,
      () => `answers a read at ${index}, asked for when ${asked?.commit ?? 'nothing'} was committed`,
    );
  }
}

function nameOf({ input, before }: Step): string | null {
  if (input.type === 'read') return `own ${input.id}`;
  if (input.type !== 'receive' || input.message.type !== 'read-request') return null;
  if (input.message.term !== before.term) return null;
  return `${input.from} ${input.message.incarnation} ${input.message.id}`;
}
