import type { Entry, NodeId } from '../../raft/types.ts';
import type { LogModel } from './log-model.ts';
import { allow, decides, received, type Step } from './step.ts';

/**
 * Checks that a node commits entries only when Raft allows it, and that it applies them once and in order (Raft §5.3,
 * §5.4.2).
 */
export class CommitModel {
  /** The highest index of this leader's log that each follower has acknowledged. */
  readonly #held = new Map<NodeId, number>();

  /** The highest index that the leader of `term` has allowed this follower to commit early. */
  #allowed = { term: 0, index: 0 };

  heldBy(follower: NodeId): number {
    return this.#held.get(follower) ?? 0;
  }

  /** Checks a step. Call it after the log model has seen the same step. */
  look(step: Step, log: LogModel): void {
    const { before, after, input } = step;
    if (before.role !== 'leader' && this.#held.size > 0) this.#held.clear();
    const accepted = received(step, 'append-accepted');
    if (
      accepted !== null &&
      input.type === 'receive' &&
      before.role === 'leader' &&
      accepted.term === before.term
    )
      if (accepted.match <= before.last)
        this.#held.set(input.from, Math.max(this.heldBy(input.from), accepted.match));
    const early = received(step, 'early-commit');
    if (early?.term === after.term && (early.term > this.#allowed.term || early.index > this.#allowed.index))
      this.#allowed = early;
    if (after.commit === before.commit) return;
    const led = before.role === 'leader' && after.term === before.term;
    const most = led
      ? this.#mostAsLeader(step, log)
      : Math.max(mostAsFollower(step, log), this.#mostEarly(step, log));
    allow(
      after.commit > before.commit && after.commit <= most,
      step,
      () => `commits ${after.commit}, where ${most} would be right and ${before.commit} was committed`,
    );
    appliesAll(step, log);
  }

  /** The highest index that a follower may commit early: a durable entry of its current term that was announced. */
  #mostEarly({ before, after }: Step, log: LogModel): number {
    const { term, index } = this.#allowed;
    const isAllowed = term === after.term && after.commit <= Math.min(index, log.durable);
    return isAllowed && log.termAt(after.commit) === term ? after.commit : before.commit;
  }

  /**
   * The highest index that a leader may commit. A majority must hold the entry, and the entry must be from the leader's
   * current term.
   */
  #mostAsLeader({ before, after }: Step, log: LogModel): number {
    const isHeld = decides(before.configuration, (voter) =>
      voter === before.id ? log.durable >= after.commit : this.heldBy(voter) >= after.commit,
    );
    return isHeld && log.termAt(after.commit) === before.term ? after.commit : before.commit;
  }
}

/**
 * The highest index that a follower may commit. It may commit only entries that the current message proves to match the
 * leader's log.
 */
function mostAsFollower(step: Step, log: LogModel): number {
  // This model cannot know what was committed before the node started. The cluster-wide checks cover that.
  if (step.input.type === 'replay') return step.before.last;
  const { input, before } = step;
  if (input.type === 'snapshot-offered' || input.type === 'snapshot-received') return input.meta.index;
  const append = received(step, 'append-request');
  if (append !== null && log.holds(append.previous))
    return Math.min(append.commit, append.previous.index + append.entries.length);
  return received(step, 'heartbeat-request')?.commit ?? before.commit;
}

function appliesAll(step: Step, log: LogModel): void {
  const { effects, before, after } = step;
  if (effects.some(({ type }) => type === 'install')) return;
  let entries: readonly Entry[] = [];
  for (const effect of effects) if (effect.type === 'apply') entries = entries.concat(effect.entries);
  const isAll = entries.length === after.commit - before.commit;
  const isRight = entries.every(
    ({ index, term }, offset) => index === before.commit + 1 + offset && (log.termAt(index) ?? term) === term,
  );
  allow(isAll && isRight, step, () => {
    const told = entries.map(({ index, term }) => `${term}/${index}`).join(' ');
    return `applies ${told || 'nothing'} to come from ${before.commit} to ${after.commit}`;
  });
}
