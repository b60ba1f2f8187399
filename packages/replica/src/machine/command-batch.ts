import type { Entry } from '@seaworthy/core';

import { deduplicate } from '../sessions/deduplicate.ts';
import { Session } from '../sessions/session.ts';
import type { Adapter, UserCommand } from './adapters.ts';
import { answerOf, type Answer } from './answer.ts';
import { checksumOf } from './checksum.ts';
import type { CommandEntry } from './entries.ts';
import { MAX_ANSWER_BYTES, SESSION_WINDOW } from './limits.ts';
import type { Stamp } from './log-clock.ts';
import { admitCommand, INTERNAL } from './session-policy.ts';
import type { ReplicaState } from './snapshot.ts';

/**
 * The outcome of applying an entry: the answer to a command, the id of a new session, or the reason why the entry did
 * not run. It is null for all other entries.
 */
export type Outcome = Answer | number | 'expired' | 'conflict' | 'out-of-order' | 'busy' | null;

interface Admitted extends UserCommand {
  readonly session: Session<Answer>;
  readonly sequence: number;
  readonly checksum: number;
  /** The command's index in `outcomes`. */
  readonly position: number;
}

/**
 * Deduplicates commands, and collects the new commands for one call of the user's `apply`. Batches end at different
 * entries on different members, yet all members must make the same decisions. The collected commands are therefore run
 * before any decision that depends on their results.
 */
export class CommandBatch {
  /** One outcome for each entry so far. The outcome of an admitted command is null until {@link run} is called. */
  readonly outcomes: Outcome[] = [];
  readonly #state: ReplicaState;
  readonly #adapter: Adapter;
  #admitted: Admitted[] = [];
  /** The sequence numbers of the admitted commands, by session. */
  readonly #sequences = new Map<number, Set<number>>();

  /** The stamp of the last admitted command. */
  #stamp: Stamp | null = null;

  constructor(state: ReplicaState, adapter: Adapter) {
    this.#state = state;
    this.#adapter = adapter;
  }

  add(entry: Entry, command: CommandEntry): void {
    const { sessions, format } = this.#state;
    const { session, sequence } = command;
    if (this.#has(session, sequence) || this.#state.allowance === 0) this.run();
    const refusal = this.#admit(entry, command);
    this.outcomes.push(refusal);
    if (refusal !== null) return;
    if (format === 1 || !this.#adapter.takesBatches) this.run();
    else if (this.#sequences.get(session)?.add(sequence) === undefined)
      this.#sequences.set(session, new Set([sequence]));
    if (format === 1) sessions.limitAnswers(MAX_ANSWER_BYTES);
  }

  /** Applies the admitted commands, and stores the results in their sessions. */
  run(): void {
    const admitted = this.#admitted;
    if (admitted.length === 0) return;
    const state = this.#state;
    this.#admitted = [];
    this.#stamp = null;
    if (this.#sequences.size > 0) this.#sequences.clear();
    const results = this.#adapter.apply(admitted);
    for (let at = 0; at < admitted.length; at++) {
      const { entry, session, sequence, checksum, position } = admitted[at] as Admitted;
      const answer = answerOf(results[at], checksum);
      state.results.add(entry.index, results[at], answer);
      // A later command of the batch may already have acknowledged this command, in which case its answer is not
      // stored.
      if (sequence >= session.floor) state.sessions.remember(session, sequence, answer);
      this.outcomes[position] = answer;
    }
  }

  /**
   * Returns null if the command should run. Otherwise returns the answer that it got the first time, or the reason why
   * it does not run.
   */
  #admit(entry: Entry, command: CommandEntry): Outcome {
    const state = this.#state;
    const { sessions, clock, level, format } = state;
    const { sequence, after, payload, stamp } = command;
    if (format > 1 && !admitCommand(state, command)) return 'busy';
    const checksum = checksumOf(payload);
    const session = deduplicate(sessions, command, format > 1 ? stamp.time : 0, expired);
    if (session === 'expired') return session;
    if (!(session instanceof Session)) return session.command === checksum ? session : 'conflict';
    if (after >= session.floor && !this.#has(session.id, after) && session.answerTo(after) === undefined)
      return 'out-of-order';
    // Commands that a member sends together share one stamp, and advancing the clock by the same stamp again would
    // change nothing.
    if (!isSameStamp(stamp, this.#stamp)) clock.advance(stamp);
    this.#stamp = stamp;
    if (session.owner !== INTERNAL) session.raiseFloor(sequence - SESSION_WINDOW + 1);
    const position = this.outcomes.length;
    this.#admitted.push({ entry, payload, time: clock.time, level, session, sequence, checksum, position });
    return null;
  }

  #has(session: number, sequence: number): boolean {
    return this.#sequences.get(session)?.has(sequence) === true;
  }
}

function isSameStamp({ time, member, isAlone }: Stamp, other: Stamp | null): boolean {
  return other?.time === time && other.member === member && other.isAlone === isAlone;
}

function expired(): 'expired' {
  return 'expired';
}
