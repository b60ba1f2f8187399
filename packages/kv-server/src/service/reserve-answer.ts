import type { ErrorReply } from '@seaworthy/client/wire';

import { SHORT_ANSWER_BYTES } from '../admission/output-account.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import { CLIENT_GONE, NO_MEMORY_FOR_ANSWER } from './refusals.ts';
import type { RequestContext } from './request-context.ts';

/**
 * Reserves memory for the expected answer to a write before the write is proposed, by counting the answer as unsent
 * output. The answer cannot be delayed once the write is committed. Calls `go` with a refusal, or with null and the
 * callback to use in place of `respond`.
 */
export function reserveAnswer(
  context: RequestContext,
  bytes: number,
  respond: ReplyCallback,
  go: (why: ErrorReply | null, respond: ReplyCallback) => void,
): void {
  const { caller, isCancelled, isOrdered = false } = context;
  if (bytes < SHORT_ANSWER_BYTES || caller === 'trusted' || caller.output === undefined)
    return go(null, respond);
  const { output } = caller;
  if (isOrdered && output.budget.isOverLimit && !output.admits(bytes, 'write'))
    return go(NO_MEMORY_FOR_ANSWER, respond);
  const { gate = output } = context;
  const retry = (isWanted: boolean): void =>
    isWanted && isCancelled?.() !== true
      ? reserveAnswer(context, bytes, respond, go)
      : go(CLIENT_GONE, respond);
  if (!isOrdered && !gate.admits(bytes, 'write')) return gate.wait(bytes, retry, 'write');
  output.hold(bytes);
  go(null, (reply) => {
    output.hold(-bytes);
    respond(reply);
  });
}
