import { isRefusalRetryable, type ErrorReply } from '@seaworthy/client/wire';

import { refusal } from '../refusals.ts';
import type { OnVerdict } from './access-guard.ts';

/**
 * The refusal of a write that turns out to be allowed only after the read barrier. Proposing the write at that point
 * would put it behind later writes of its connection.
 */
const RIGHTS_CHANGED: ErrorReply = refusal('busy', 'the rights were changed a moment ago; try again');

/**
 * Authorises a write before it is proposed. A leader admits a write without a read barrier, because the replicas check
 * the write again. A denial is final, so it does need the barrier: the leader may have been deposed, and may not know
 * about a new token or right.
 */
export function judgeWrite(
  leads: boolean,
  whenUpToDate: (run: () => void) => void,
  judge: (done: OnVerdict) => void,
  done: OnVerdict,
): void {
  if (!leads) return whenUpToDate(() => judge(done));
  judge((denied, sender) => {
    if (denied === null || isRefusalRetryable(denied)) done(denied, sender);
    else whenUpToDate(() => judge((why) => done(why ?? RIGHTS_CHANGED)));
  });
}
