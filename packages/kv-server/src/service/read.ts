import type { Refusal, Reply } from '@seaworthy/client/wire';

import { atOnce, type InTurn } from '../admission/when-writable.ts';
import type { AccessGuard } from './auth/access-guard.ts';
import type { Visitor } from './auth/caller.ts';
import { INTERNAL, refusal } from './refusals.ts';
import type { Tally } from './request-counters.ts';
import type { KvServiceOptions, Settle } from './service-options.ts';

/** A linearizable read that waits for its confirmation. */
export interface Read {
  /** A key, or the body of a query. */
  readonly key: Uint8Array;
  readonly isQuery: boolean;
  readonly settle: Settle;
  /** Lets a query wait until there is room for its answer. */
  readonly inTurn?: InTurn;
  /** Who is to get the answer; none: the program itself. */
  readonly visitor?: Visitor | undefined;
  /** The whole command. */
  readonly encoded: Uint8Array;
}

type Source = Pick<KvServiceOptions, 'stateMachine' | 'onInternal' | 'headroom'>;

/** Answers a read from the state as it is now, if its visitor may have it. */
export function answerRead(read: Read, source: Source, guard: AccessGuard, tally: Tally): void {
  const { stateMachine: machine } = source;
  const { isQuery, settle, inTurn = atOnce, visitor, encoded } = read;
  if (!isQuery && !guard.isOn) return settle(replyTo(read, source, tally));
  const answer = (why: Refusal | null): void => {
    if (why !== null) settle(tally.replied({ ok: false, refusal: why }));
    else settle(replyTo(read, source, tally));
  };
  if (!isQuery) return guard.judge(visitor, encoded, answer);
  guard.judge(visitor, encoded, (why) => {
    if (why !== null) return answer(why);
    const judgedAt = machine.lastIndex;
    inTurn((isWanted) => {
      if (!isWanted) settle({ ok: false, refusal: refusal('busy', 'the client is gone') });
      else if (machine.lastIndex === judgedAt) answer(null);
      // The client decides how long its query waits, and may have lost the right meanwhile.
      else guard.judge(visitor, encoded, answer);
    });
  });
}

/** A read changes nothing, so the node can go on after one that fails. */
function replyTo(
  { key, isQuery }: Read,
  { stateMachine, onInternal, headroom }: Source,
  tally: Tally,
): Reply {
  try {
    if (!isQuery) return { ok: true, answer: stateMachine.get(key) };
    const reply = stateMachine.query(key);
    const bytes = reply.ok ? (reply.answer.result?.length ?? 0) : 0;
    if (headroom?.admitsAnswer(bytes, stateMachine) !== false) return tally.replied(reply);
    const why = refusal(
      'busy',
      'the server has too little memory for the answer; try again, or ask for fewer keys',
    );
    return tally.replied({ ok: false, refusal: why });
  } catch (error) {
    onInternal?.(error);
    return tally.replied({ ok: false, refusal: INTERNAL });
  }
}
