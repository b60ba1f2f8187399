import { WireError, type CommandReader, type ErrorReply, type Reply } from '@seaworthy/client/wire';

import { UnreadableEntryError } from '../entries/level.ts';
import { rulesAt } from '../level-rules.ts';
import { refusal } from '../replies.ts';
import type { LoggedChange } from './changes.ts';
import { whyChangeDenied, whyDenied, type JudgedState } from './judge.ts';
import { LOCKED_OUT, locksOut } from './last-root.ts';
import type { Sender } from './sender.ts';

/*
 * Authorizes entries when they are applied. An entry without a sender either comes from the server itself, or was
 * authorized before it was proposed, which is how it works without the rule `checksSenders`. A
 * session does not remember these refusals, because the sequence number in the refused command may belong to another
 * user.
 */

/**
 * The refusal of a command whose proposing server did not know yet that access control is on. That server will
 * authenticate the client when it retries.
 */
const UNCHECKED: Reply = refusal('busy', 'access control was turned on a moment ago; try again');

/**
 * Checks a command of the entry at `index` against the access rules. Call it only while access control is on. Returns
 * the refusal, or null if the command is allowed.
 */
export function whyCommandRefused(
  state: JudgedState,
  index: number,
  command: CommandReader,
  sender: Sender | null,
): Reply | null {
  if (!command.isChecked) return UNCHECKED;
  try {
    return sender === null ? null : replyOf(whyDenied(state, sender, command));
  } catch (error) {
    throw error instanceof WireError ? new UnreadableEntryError(index, error.message) : error;
  }
}

/** The refusal of an access change that is not allowed; null if the change is allowed. */
export function whyChangeRefused(
  state: JudgedState,
  logged: LoggedChange,
  sender: Sender | null,
): Reply | null {
  const { access, logTime, level } = state;
  const { change, isChecked, takesCertificates } = logged;
  if (!rulesAt(level).checksSenders) return null;
  if (access.isOn && !isChecked) return UNCHECKED;
  const denied = access.isOn && sender !== null ? whyChangeDenied(state, sender, change) : null;
  return replyOf(denied ?? (!takesCertificates && locksOut(access, change, logTime) ? LOCKED_OUT : null));
}

function replyOf(why: ErrorReply | null): Reply | null {
  return why === null ? null : { ok: false, refusal: why };
}
