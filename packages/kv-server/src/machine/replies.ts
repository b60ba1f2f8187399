import {
  encodeOutcomes,
  WireError,
  type ErrorCode,
  type Reply,
  type WrittenOutcome,
} from '@seaworthy/client/wire';

import { UnreadableEntryError } from './entries/level.ts';
import { rulesAt } from './level-rules.ts';
import { Refused, type RefusalDetails } from './refused.ts';

// The replies to entries that came before their feature level. A session may store them, so their text never changes.
export const NO_ACCESS: Reply = refusal(
  'upgrade_incomplete',
  'access control waits until all members know it',
);
export const NO_TRANSACTIONS: Reply = refusal(
  'upgrade_incomplete',
  'transactions wait until all members know them',
);

/** Converts a `Refused` or a `WireError` to a reply; rethrows any other error. */
export function refusalOf(error: unknown): Reply {
  if (error instanceof Refused) return refusal(error.code, error.message, error.details);
  if (error instanceof WireError) return refusal(error.code, error.message);
  throw error;
}

export function refusal(code: ErrorCode, message: string, details?: RefusalDetails): Reply {
  return { ok: false, refusal: { code, message, leader: null, leaderUrl: null, ...details } };
}

/**
 * Handles the entry at `index`, which cannot be decoded. The APIs reject malformed commands, so such an entry must come
 * from another release. Throws, unless the rules of `level` refuse such an entry and continue.
 */
export function unreadable(index: number, level: number, error: unknown): Reply {
  if (!(error instanceof WireError)) throw error;
  if (!rulesAt(level).stopsAtUnreadable) return refusal(error.code, error.message);
  throw new UnreadableEntryError(index, error.message);
}

/** The reply to a transaction. */
export function resultOf(succeeded: boolean, revision: number, outcomes: readonly WrittenOutcome[]): Reply {
  const result = encodeOutcomes(outcomes);
  return { ok: true, answer: { succeeded, revision, current: null, session: 0, result } };
}

export function tooLarge(bytes: number, limit: number): Reply {
  return refusal('value_too_large', `the value would have ${bytes} bytes; the maximum is ${limit}`);
}

/** The reply to a command that returns no data, except for the id of a session that the command has opened. */
export function success(revision: number, session = 0): Reply {
  return { ok: true, answer: { succeeded: true, revision, current: null, session } };
}
