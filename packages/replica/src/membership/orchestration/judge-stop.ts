import type { PeerInfo } from '../peer-requests.ts';

/**
 * What the stop of a node would do to its cluster.
 *
 * - `harmless`: a majority remains, or the cluster is so small that any stop costs its majority.
 * - `needed`: there is a majority only with this node.
 * - `all-stopping`: every voter that responds is stopping too.
 * - `no-majority`: too few voters respond, even with this node.
 */
export type StopVerdict = 'harmless' | 'needed' | 'all-stopping' | 'no-majority';

/** Judges what stopping `self` would do. `states` has the states of the other voters that respond. */
export function judgeStop(
  self: string,
  voters: readonly string[],
  states: ReadonlyMap<string, NonNullable<PeerInfo['state']>>,
): StopVerdict {
  if (!voters.includes(self)) return 'harmless';
  const majority = Math.floor(voters.length / 2) + 1;
  const others = voters.filter((id) => id !== self && states.has(id));
  if (others.length + 1 < majority) return 'no-majority';
  if (voters.length === majority) return 'harmless';
  // If several nodes stop at once, the one with the highest id goes first. Otherwise each would wait for the others.
  const staying = others.filter(
    (id) => states.get(id) === 'ready' || (states.get(id) === 'stopping' && id < self),
  );
  if (staying.length >= majority) return 'harmless';
  return others.every((id) => states.get(id) === 'stopping') ? 'all-stopping' : 'needed';
}
