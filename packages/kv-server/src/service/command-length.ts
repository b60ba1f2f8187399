import { COMMAND_HEADER_BYTES, type ErrorReply } from '@seaworthy/client/wire';

import { refusal } from './refusals.ts';
import type { KvServiceOptions } from './service-options.ts';

/** The longest compare-and-set, and some more: what is longer would not fit between peers. */
const MAX_COMMAND_BYTES = 10 * 1_048_576;

/**
 * Why a command is too long for the log. `isAgreeing`: not all replicas have this leader's settings yet, and they would refuse a value
 * that is longer than the last one's.
 */
export function whyTooLong(
  { length }: Uint8Array,
  isAgreeing: boolean,
  { stateMachine, limits }: KvServiceOptions,
): ErrorReply | null {
  if (length > MAX_COMMAND_BYTES)
    return refusal('frame_too_large', `the request has ${length} bytes; the maximum is ${MAX_COMMAND_BYTES}`);
  if (!isAgreeing) return null;
  const longest = stateMachine.settings.valueBytes + limits.keyBytes + COMMAND_HEADER_BYTES;
  if (length <= longest) return null;
  return refusal('busy', 'the new leader and the other members are agreeing on the settings');
}
