import type { Archive } from './archive.ts';
import type { Base, Line } from './line.ts';

/** The period to keep, and the present time. Two clocks must agree that a base is old, so that one wrong clock deletes nothing. */
export interface Retention {
  readonly retainMs: number;
  /** On the leader's clock. */
  readonly nowSecond: number;
  /** On the archiver's clock. */
  readonly nowMs: number;
}

/**
 * Deletes what is needed only to restore points before the period. Each line keeps its newest base from before the
 * period and everything after it, so the last state of a line never expires. Returns the damage that was found.
 */
export async function expire(archive: Archive, retention: Retention, signal: AbortSignal): Promise<string[]> {
  const damage: string[] = [];
  for (const line of await archive.lines()) {
    const bases = await line.bases();
    const kept = await oldestToKeep(line, bases, retention, damage);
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
  retention: Retention,
  damage: string[],
): Promise<Base | undefined> {
  const old = oldBases(bases, retention);
  for (const base of old.filter((each) => each !== bases[0]).toReversed()) {
    const segment = await line.segment(base.segment);
    // Everything that remains will depend on this base, so it is read first.
    const checked =
      'damage' in segment
        ? segment
        : await line.readBase(base, segment.header.identity, async ({ header, chunks }) => {
            const isOld = header.createdAt <= retention.nowMs - retention.retainMs;
            if (isOld) while ((await chunks.next()).done !== true);
            return { isOld };
          });
    if ('damage' in checked) damage.push(checked.damage);
    else if (checked.isOld) return base;
  }
  // An earlier call may have deleted the bases before this one, but not all their segments.
  return old[0] === bases[0] ? old[0] : undefined;
}

/**
 * The bases from before the period, by the leader's clock. A base with a time in the future was taken while the clock
 * was ahead, and one with an earlier time than its predecessor while it was behind. Their times say nothing.
 */
function oldBases(bases: readonly Base[], { retainMs, nowSecond }: Retention): Base[] {
  let latest = 0;
  return bases.filter(({ second }) => {
    if (second > nowSecond || second < latest) return false;
    latest = second;
    return (nowSecond - second) * 1_000 > retainMs;
  });
}
