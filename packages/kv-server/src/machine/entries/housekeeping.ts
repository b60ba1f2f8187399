import { encodeCommand, peekOperation } from '@seaworthy/client/wire';

import { isCheckpoint } from './checkpoint.ts';
import { NEWEST_LEVEL } from './level.ts';

/**
 * A command that carries only the time that is stamped on it. It closes session 0, which changes nothing, and all
 * releases can read it.
 */
export function encodeTime(): Uint8Array {
  return encodeCommand({ op: 'close-session' });
}

/**
 * Whether servers write this entry although no client does anything. Stored apply bounds rely on the answer, so it must be the
 * same in all releases.
 */
function isHousekeeping(entry: Uint8Array): boolean {
  return peekOperation(entry) === 'close-session' || isCheckpoint(entry, NEWEST_LEVEL);
}

export const HOUSEKEEPING: { readonly includes: typeof isHousekeeping; readonly noOp: Uint8Array } = {
  includes: isHousekeeping,
  noOp: encodeTime(),
};
