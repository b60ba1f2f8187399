import type { ErrorReply, Reply } from '@seaworthy/client/wire';

import type { WhenWritable } from '../admission/when-writable.ts';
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
  /** Backpressure: delays the read until the client can take its answer. Undefined: it is answered at once. */
  readonly whenWritable: WhenWritable | undefined;
  readonly isCancelled: (() => boolean) | undefined;
  readonly caller: Caller | 'trusted';
  /** The whole command. */
  readonly encoded: Uint8Array;
}

type Source = Pick<KvServiceOptions, 'stateMachine' | 'onInternal' | 'headroom'>;

/** Answers a read from the current state, if its caller is authorised. */
export function answerRead(read: Read, source: Source, guard: AccessGuard, counters: RequestCounters): void {
  const { respond, whenWritable } = read;
  if (whenWritable === undefined && !guard.isOn) return respond(replyTo(read, source, counters));
  answerWhenAllowed(read, source, guard, counters);
}

/** A function of its own, because V8 allocates the scope of its closures at every call. */
function answerWhenAllowed(read: Read, source: Source, guard: AccessGuard, counters: RequestCounters): void {
  const { stateMachine: machine } = source;
  const { respond, whenWritable, isCancelled, caller, encoded } = read;
  const answer = (why: ErrorReply | null): void => {
    if (why !== null) respond(counters.replied({ ok: false, refusal: why }));
    else respond(replyTo(read, source, counters));
  };
  guard.judge(caller, encoded, (why) => {
    if (why !== null || whenWritable === undefined) return answer(why);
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
  { key, isQuery, whenWritable }: Read,
  { stateMachine, onInternal, headroom }: Source,
  counters: RequestCounters,
): Reply {
  try {
    const reply: Reply = isQuery ? stateMachine.query(key) : { ok: true, answer: stateMachine.get(key) };
    if (whenWritable === undefined) return reply;
    const bytes = reply.ok ? ((reply.answer.result ?? reply.answer.current?.value)?.length ?? 0) : 0;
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
