import { systemClock } from '@seaworthy/core';

import { textOf } from '../digest/digest-of-machine.ts';
import { jsonChecksumInPieces } from '../machine/json-checksum.ts';
import { PIECE_SIZE } from '../machine/json-splitter.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import { pause } from '../util/pause.ts';

/** Long enough for `Date.now()` to change. */
const REPEAT_AFTER_MS = 5;

/**
 * Computes, synchronously, the digest with which a member compares its state to its own earlier state.
 *
 * Returns undefined if the state is larger than `mostBytes`, or if the machine throws. It also returns undefined for a
 * binary machine without `digest()`, since equal states can have different bytes.
 */
export function stateDigestOf({ user, kind }: ReplicatedMachine, mostBytes = Infinity): string | undefined {
  try {
    if (user.digest !== undefined) return textOf(user.digest());
    if (kind === 'binary') return undefined;
    const work = jsonChecksumInPieces(user.snapshot());
    for (let bytes = 0; bytes <= mostBytes; bytes += PIECE_SIZE) {
      const step = work.next();
      if (step.done === true) return String(step.value);
    }
    return undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether the unchanged state has the same `digest` a moment later. A snapshot that contains the current time fails
 * this test, so a difference in its digest proves nothing.
 */
export async function isRepeatable(digest: string, machine: ReplicatedMachine): Promise<boolean> {
  // Wait in real time, because a user's snapshot reads the real time even if a test gives the replica a different
  // clock.
  await pause(systemClock, REPEAT_AFTER_MS);
  return stateDigestOf(machine) === digest;
}
