import { CommandReader, peekOperation, type Reply } from '@seaworthy/client/wire';
import type { Entry } from '@seaworthy/core';
import type { KvStateMachine, Settings } from '@seaworthy/kv-server';

import { recordsIn } from '../access/read-entry.ts';
import { assertContract } from './properties.ts';
import { describeReply } from './replies.ts';

/** The first byte of an entry that holds several commands, each prefixed by its length. */
const BATCH = 0xf1;
/** The fixed number of bytes that every replica counts for an answer, in addition to its values. */
const ANSWER_OVERHEAD_BYTES = 128;

interface ModelSession {
  readonly id: number;
  usedAt: number;
  floor: number;
  answers: readonly { readonly sequence: number; readonly text: string; readonly bytes: number }[];
}

type Machine = Pick<KvStateMachine, 'logTime' | 'sessions' | 'settings'>;

/**
 * A simple model of client sessions (thesis §6.3), which determines how each command of a session must be answered.
 * Other checks would miss a bug in sessions: all replicas would make the same mistake, and a history does not show that
 * a session expired too early or never expired.
 */
export class SessionCheck {
  /** Ordered from the least recently used session to the most recently used. */
  #sessions: ModelSession[] = [];
  #logTime = 0;
  readonly #reader = new CommandReader();

  /** `machine` has just applied `entry`, and answered it with `replies`. */
  applied({ index, data }: Entry, replies: readonly Reply[], machine: Machine): void {
    const { logTime, settings } = machine;
    for (const [position, command] of recordsIn(
      Buffer.from(data.buffer, data.byteOffset, data.length),
    ).entries()) {
      const operation = peekOperation(command);
      const isRequest = operation !== undefined;
      if (isRequest || logTime > this.#logTime)
        this.#sessions = this.#sessions.filter(({ usedAt }) => logTime - usedAt <= settings.sessionTtlMs);
      this.#logTime = logTime;
      if (isRequest) this.#execute(this.#reader.read(command), replies[position] as Reply, settings, index);
      // These two operations can have long answers, so the limit is also enforced between the commands of one entry.
      if (operation === 'append' || operation === 'txn') this.#limitMemory(settings);
    }
    this.#sessions = this.#sessions.slice(-settings.maxSessions);
    // A new limit takes effect with the next request.
    if (data[0] === BATCH || peekOperation(data) !== undefined) this.#limitMemory(settings);
    assertContract(
      machine.sessions === this.#sessions.length,
      'session-rules',
      () =>
        `${machine.sessions} sessions are open after entry ${index}, where ${this.#sessions.length} should be`,
    );
  }

  #execute(command: CommandReader, reply: Reply, settings: Settings, index: number): void {
    const { op, session: id, sequence } = command;
    if (op === 'open-session' && reply.ok)
      this.#sessions.push({ id: reply.answer.session, usedAt: this.#logTime, floor: 1, answers: [] });
    else if (op === 'close-session') this.#close(id);
    else if (id !== 0) {
      const expected = this.#answer(command, reply, settings);
      assertContract(
        describeReply(reply) === expected,
        'session-rules',
        () =>
          `entry ${index} answers write ${sequence} of session ${id} with ${describeReply(reply)}, instead of ${expected}`,
      );
    }
  }

  /** The answer that a write in a session must get. This is `reply` itself if the write should be executed. */
  #answer({ session: id, sequence, floor }: CommandReader, reply: Reply, settings: Settings): string {
    const session = this.#close(id);
    if (session === undefined) return 'session_expired';
    this.#sessions.push(session);
    session.usedAt = this.#logTime;
    if (sequence < session.floor) return 'session_expired';
    session.floor = Math.max(session.floor, floor);
    session.answers = session.answers.filter((answer) => answer.sequence >= session.floor);
    const first = session.answers.find((answer) => answer.sequence === sequence);
    if (first !== undefined) return first.text;
    const { maxSessionAnswers, maxSessionAnswerBytes } = settings;
    if (session.answers.length >= maxSessionAnswers || bytesOf(session) >= maxSessionAnswerBytes)
      return 'busy';
    const text = describeReply(reply);
    if (text === 'busy' || text === 'session_expired') return 'its result';
    session.answers = [...session.answers, { sequence, text, bytes: valueBytesIn(reply) }];
    return text;
  }

  #close(id: number): ModelSession | undefined {
    const position = this.#sessions.findIndex((session) => session.id === id);
    return position === -1 ? undefined : this.#sessions.splice(position, 1)[0];
  }

  /**
   * While the sessions exceed the memory limit, closes those that use at least the average amount, beginning with the
   * least recently used.
   */
  #limitMemory({ maxAnswerMemoryBytes: maxBytes = Infinity }: Settings): void {
    const total = (): number => this.#sessions.reduce((sum, session) => sum + memoryOf(session), 0);
    while (total() > maxBytes) {
      const average = total() / this.#sessions.length;
      for (const session of [...this.#sessions])
        if (total() > maxBytes && memoryOf(session) >= average) this.#close(session.id);
    }
  }
}

function valueBytesIn(reply: Reply): number {
  if (!reply.ok) return reply.refusal.message.length;
  return reply.answer.current?.value.length ?? reply.answer.result?.length ?? 0;
}

function bytesOf({ answers }: ModelSession): number {
  return answers.reduce((sum, { bytes }) => sum + bytes, 0);
}

function memoryOf(session: ModelSession): number {
  return session.answers.length * ANSWER_OVERHEAD_BYTES + bytesOf(session);
}
