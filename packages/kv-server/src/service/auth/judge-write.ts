import { isRefusalRetryable, type ErrorReply } from '@seaworthy/client/wire';

import { refusal } from '../refusals.ts';
import type { OnVerdict } from './access-guard.ts';
import type { Caller } from './caller.ts';

/**
 * The refusal of a write that turns out to be allowed only after the read barrier. Proposing the write at that point
 * would put it behind later writes of its connection. HTTP requests have no order, and are not refused.
 */
const RIGHTS_CHANGED: ErrorReply = refusal('busy', 'the rights were changed a moment ago; try again');

/**
 * Authorises a write before it is proposed. With `admitsAtOnce`, as on a leader, a write is admitted without a read
 * barrier, because the replicas check the write again. A denial is final, so it does need the barrier: this server may
 * lag or have been deposed, and may not know about a new token or right.
 */
export function judgeWrite(
  admitsAtOnce: boolean,
  { door }: Caller,
  whenUpToDate: (run: () => void) => void,
  judge: (done: OnVerdict) => void,
  done: OnVerdict,
): void {
  if (!admitsAtOnce) return whenUpToDate(() => judge(done));
  judge((denied, sender) => {
    if (denied === null || isRefusalRetryable(denied)) done(denied, sender);
    else if (door === 'http') whenUpToDate(() => judge(done));
    else whenUpToDate(() => judge((why) => done(why ?? RIGHTS_CHANGED)));
  });
}
