import { encodeCommand, peekOperation } from '@seaworthy/client/wire';

import { isCheckpoint } from './checkpoint.ts';
import { NEWEST_LEVEL } from './level.ts';

/**
 * Encodes a command whose only purpose is to carry a timestamp. The command closes session 0, which changes nothing,
 * and which all releases can read.
 */
export function encodeTime(): Uint8Array {
  return encodeCommand({ op: 'close-session' });
}

/**
 * Whether this is an entry that servers write even when no client is active. The result must be the same in all
 * releases, because the apply bounds that are stored on disk depend on it.
 */
function isHousekeeping(entry: Uint8Array): boolean {
  return peekOperation(entry) === 'close-session' || isCheckpoint(entry, NEWEST_LEVEL);
}

export const HOUSEKEEPING: { readonly includes: typeof isHousekeeping; readonly noOp: Uint8Array } = {
  includes: isHousekeeping,
  noOp: encodeTime(),
};
