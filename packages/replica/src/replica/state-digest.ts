import { hashOf, textOf } from '../digest/digest-of-machine.ts';
import { jsonChecksumInPieces } from '../machine/json-checksum.ts';
import { PIECE_SIZE } from '../machine/json-splitter.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';

/**
 * The digest by which a member compares its state with its own earlier one, computed at once. Unlike between members, the bytes of a
 * snapshot count, since a needless difference only costs a replay. Undefined if the state is larger than `mostBytes`, or the machine throws.
 */
export function stateDigestOf(
  { user, kind, isStreamed }: ReplicatedMachine,
  mostBytes = Infinity,
): string | undefined {
  try {
    if (user.digest !== undefined) return textOf(user.digest());
    if (isStreamed) return 'streamed';
    const snapshot = user.snapshot();
    if (kind === 'binary')
      return snapshot instanceof Uint8Array && snapshot.length <= mostBytes ? hashOf(snapshot) : undefined;
    const work = jsonChecksumInPieces(snapshot);
    for (let bytes = 0; bytes <= mostBytes; bytes += PIECE_SIZE) {
      const step = work.next();
      if (step.done === true) return String(step.value);
    }
    return undefined;
  } catch {
    return undefined;
  }
}
