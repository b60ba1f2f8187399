// The writes that the parts of the archive benchmark share.
import { planOf } from '../shapes.mjs';

/** The key that the benchmark writes itself, to learn a revision that the archive must reach. */
export const MARKER = 'marker';

export function fullLoad(seconds) {
  return { ...planOf('put 256 B, 1000 in flight'), seconds, rounds: 1, warmupSeconds: 0 };
}

/** Puts the marker, and returns its revision. */
export async function mark(kv) {
  return (await kv.put(MARKER, 'value')).revision;
}
