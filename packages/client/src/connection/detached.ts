import { Slab } from '../util/slab.ts';
import type { Answer } from '../wire/index.ts';

/** A small slab, because one retained piece keeps the whole slab alive. */
const results = new Slab(4_096);

/**
 * Copies the result out of its frame, so that a long-lived result does not keep the whole frame
 * alive.
 */
export function detached(answer: Answer): Answer {
  const { result } = answer;
  // A result that fills most of its frame wastes little memory, so it is not copied.
  if (result === undefined || 2 * result.length > result.buffer.byteLength) return answer;
  const { succeeded, revision, current, session } = answer;
  const copy = results.take(result.length);
  copy.set(result);
  return { succeeded, revision, current, session, result: copy };
}
