import type { Archive } from './archive.ts';
import type { Base, Line } from './line.ts';

/** Two clocks must agree that a base is old, so that one wrong clock deletes nothing. */
export interface Cutoff {
  /** On the leader's clock. */
  readonly second: number;
  /** On the archiver's clock. */
  readonly ms: number;
}

/**
 * Deletes what is needed only to restore points before the cutoff. Each line keeps its newest base from before the
 * cutoff and everything after it, so the last state of a line never expires. Returns the damage that was found.
 */
export async function expire(archive: Archive, cutoff: Cutoff, signal: AbortSignal): Promise<string[]> {
  const damage: string[] = [];
  for (const line of await archive.lines()) {
    const bases = await line.bases();
    const kept = await oldestToKeep(line, bases, cutoff, damage);
    if (kept === undefined) continue;
    // The bases go first, so that no base is ever left without its log.
    for (const base of bases.slice(0, bases.indexOf(kept))) await archive.store.delete(line.baseName(base));
    const needed = bases
      .slice(bases.indexOf(kept))
      .reduce((least, { segment }) => Math.min(least, segment), Infinity);
    // The oldest go first. An archiver relies on that: while its last segment exists, the next number has not expired.
    for await (const number of line.segmentNumbers()) {
      signal.throwIfAborted();
      if (number >= needed) break;
      await archive.store.delete(line.segmentName(number));
    }
  }
  return damage;
}

async function oldestToKeep(
  line: Line,
  bases: readonly Base[],
  cutoff: Cutoff,
  damage: string[],
): Promise<Base | undefined> {
  const recent = bases.findIndex(({ second }) => second >= cutoff.second);
  for (const base of bases.slice(1, recent < 0 ? undefined : recent).toReversed()) {
    const segment = await line.segment(base.segment);
    // Everything that remains will depend on this base, so it is read first.
    const checked =
      'damage' in segment
        ? segment
        : await line.readBase(base, segment.header.identity, async ({ header, chunks }) => {
            const isOld = header.createdAt <= cutoff.ms;
            if (isOld) while ((await chunks.next()).done !== true);
            return { isOld };
          });
    if ('damage' in checked) damage.push(checked.damage);
    else if (checked.isOld) return base;
  }
  // An earlier call may have deleted the bases before this one, but not all their segments.
  return bases[0] !== undefined && bases[0].second < cutoff.second ? bases[0] : undefined;
}
