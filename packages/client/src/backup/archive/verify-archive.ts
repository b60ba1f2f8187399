import { checkState } from '../state-check.ts';
import type { Archive } from './archive.ts';
import { basesFor, outlinesOf, stretchesOf, type Outline, type Stretch } from './outline.ts';
import { entriesOf } from './segment.ts';

export interface VerifiedLine {
  readonly location: string;
  /** Null if no segment is intact. */
  readonly cluster: string | null;
  readonly stretches: readonly Stretch[];
  /** What keeps a point of these stretches, or the line's end, from being restored. */
  readonly problems: readonly string[];
}

/** Reads every object of an archive. Checks each base as a backup, and that the segments are intact and complete. */
export async function verifyArchive(archive: Archive): Promise<VerifiedLine[]> {
  const lines: VerifiedLine[] = [];
  for (const outline of await outlinesOf(archive)) {
    if (!archive.isChosen(outline.line)) continue;
    const { location } = outline.line;
    if ('damage' in outline)
      lines.push({ location, cluster: null, stretches: [], problems: [outline.damage] });
    else {
      const problems = await problemsOf(outline);
      lines.push({ location, cluster: outline.head.cluster, stretches: stretchesOf(outline), problems });
    }
  }
  return lines;
}

async function problemsOf(outline: Outline): Promise<string[]> {
  const { line, bases, lastSegment, head } = outline;
  const found: { readonly segment: number; readonly damage: string }[] = [];
  for (const base of bases) {
    const checked = await line.readBase(base, head.identity, async ({ header, chunks }) => ({
      bytes: await checkState(header, chunks),
    }));
    if ('damage' in checked) found.push({ segment: base.segment, ...checked });
  }
  let number = bases[0]?.segment ?? 0;
  let last: number | null = null;
  for await (const segment of line.segments(number, lastSegment, head.identity)) {
    if ('damage' in segment) found.push({ segment: number, ...segment });
    else if (last !== null && last !== segment.header.after && !isGap(segment.header))
      found.push({ segment: number, damage: `segment ${number} does not continue the one before it` });
    else for (const entries = entriesOf(segment); entries.next().done !== true;);
    last = 'header' in segment ? segment.header.last : null;
    number++;
  }
  // An archiver may have deleted old objects meanwhile.
  const oldest = (await line.bases())[0]?.segment ?? 0;
  const problems = found.filter(({ segment }) => segment >= oldest).map(({ damage }) => damage);
  if (basesFor(outline, head).length > 0) return problems;
  return [...problems, 'the end cannot be restored, because no archiver has finished a base for it'];
}

function isGap({ run, number }: Outline['head']): boolean {
  return run.first === number && run.cause === 'gap';
}
