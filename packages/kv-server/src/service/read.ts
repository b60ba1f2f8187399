import type { ErrorReply, Reply } from '@seaworthy/client/wire';

import { alwaysWritable, type WhenWritable } from '../admission/when-writable.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { AccessGuard } from './auth/access-guard.ts';
import type { Caller } from './auth/caller.ts';
import { CLIENT_GONE, INTERNAL, refusal } from './refusals.ts';
import type { RequestCounters } from './request-counters.ts';
import type { KvServiceOptions } from './service-options.ts';

/** A linearizable read that waits for its confirmation. */
export interface Read {
  /** A key, or the body of a query. */
  readonly key: Uint8Array;
  readonly isQuery: boolean;
  readonly respond: ReplyCallback;
  /** Backpressure: delays a query until the client can take its answer. */
  readonly whenWritable?: WhenWritable;
  readonly isCancelled?: (() => boolean) | undefined;
  readonly caller: Caller | 'trusted';
  /** The whole command. */
  readonly encoded: Uint8Array;
}

type Source = Pick<KvServiceOptions, 'stateMachine' | 'onInternal' | 'headroom'>;

/** Answers a read from the current state, if its caller is authorised. */
export function answerRead(read: Read, source: Source, guard: AccessGuard, counters: RequestCounters): void {
  const { stateMachine: machine } = source;
  const { isQuery, respond, whenWritable = alwaysWritable, isCancelled, caller, encoded } = read;
  if (!isQuery && !guard.isOn) return respond(replyTo(read, source, counters));
  const answer = (why: ErrorReply | null): void => {
    if (why !== null) respond(counters.replied({ ok: false, refusal: why }));
    else respond(replyTo(read, source, counters));
  };
  if (!isQuery) return guard.judge(caller, encoded, answer);
  guard.judge(caller, encoded, (why) => {
    if (why !== null) return answer(why);
    const judgedAt = machine.lastIndex;
    whenWritable((isWanted) => {
      if (!isWanted || isCancelled?.() === true) respond({ ok: false, refusal: CLIENT_GONE });
      else if (machine.lastIndex === judgedAt) answer(null);
      // The client controls how long its query waits, and may have lost the permission meanwhile.
      else guard.judge(caller, encoded, answer);
    });
  });
}

/** A read changes nothing, so the node can go on after one that fails. */
function replyTo(
  { key, isQuery }: Read,
  { stateMachine, onInternal, headroom }: Source,
  counters: RequestCounters,
): Reply {
  try {
    if (!isQuery) return { ok: true, answer: stateMachine.get(key) };
    const reply = stateMachine.query(key);
    const bytes = reply.ok ? (reply.answer.result?.length ?? 0) : 0;
    if (headroom?.admitsAnswer(bytes, stateMachine) !== false) return counters.replied(reply);
    const why = refusal(
      'busy',
      'the server has too little memory for the answer; try again, or ask for fewer keys',
    );
    return counters.replied({ ok: false, refusal: why });
  } catch (error) {
    onInternal?.(error);
    return counters.replied({ ok: false, refusal: INTERNAL });
  }
}
