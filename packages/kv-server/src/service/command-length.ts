import { COMMAND_HEADER_BYTES, type ErrorReply } from '@seaworthy/client/wire';

import { refusal } from './refusals.ts';
import type { KvServiceOptions } from './service-options.ts';

/**
 * The size of the longest possible compare-and-set, plus a margin. A longer command would not fit into a message
 * between peers.
 */
const MAX_COMMAND_BYTES = 10 * 1_048_576;

/**
 * Why a command is too long for the log, or null if it is not. `isAgreeing` means that this leader's settings are not
 * committed yet, so replicas would still refuse a value above the previous leader's limit.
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
