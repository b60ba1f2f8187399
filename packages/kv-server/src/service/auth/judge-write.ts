import { isRefusalRetryable, type ErrorReply } from '@seaworthy/client/wire';

import { refusal } from '../refusals.ts';
import type { OnVerdict } from './access-guard.ts';

/** Proposing the write now would put it behind later writes of its connection. */
const RIGHTS_CHANGED: ErrorReply = refusal('busy', 'the rights were changed a moment ago; try again');

/**
 * Authorises a write before it is proposed. A leader admits it without a read barrier, since the replicas judge it again. A
 * denial is final, so it needs the barrier: the leader may have been deposed, and not know of a new token or right.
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
