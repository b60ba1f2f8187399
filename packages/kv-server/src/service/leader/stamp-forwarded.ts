import { COMMAND_HEADER_BYTES, peekOperation, stampTime } from '@seaworthy/client/wire';

import { isAccessCommand } from '../../machine/access/changes.ts';
import { boundsOf, isBatch } from '../../machine/entries/batch.ts';

/**
 * Returns an entry that a follower has forwarded, with `time` on each command that has a field for it. The entry is
 * copied, because a transport may deliver the same bytes again when they are in the log already.
 */
export function withLogTime(forwarded: Uint8Array, time: number): Uint8Array {
  const entry = new Uint8Array(forwarded);
  const bounds = isBatch(entry) ? (boundsOf(entry) ?? []) : [0, entry.length];
  for (let at = 0; at < bounds.length; at += 2) {
    const command = entry.subarray(bounds[at], bounds[at + 1]);
    if (command.length < COMMAND_HEADER_BYTES) continue;
    if (peekOperation(command) !== undefined || isAccessCommand(command)) stampTime(command, time);
  }
  return entry;
}
