// Compares random points of the archive with the past that the clients have recorded.
import { SeededRandom } from '@seaworthy/core/testing';
import { inParallel } from '@seaworthy/test-support';

import type { Item } from '../../../packages/chaos/src/runner/history/keys.ts';
import { shuffle } from '../../../packages/chaos/src/runner/nemesis/interface/shuffle.ts';
import {
  areSame,
  describeItem,
} from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/compare-results.ts';
import type { Gap } from './archiver-process.ts';
import type { ArchiveCommands, PrintedKey, VerifiedLine } from './commands.ts';
import type { ArchivedRun } from './run.ts';
import type { Size } from './sizes.ts';
import { TruePast } from './true-past.ts';

/** How many points are restored at a time. */
const WIDTH = 3;
/** Tells a refusal from a crash of the command. */
const REFUSAL = /cannot be restored: /;

export interface Findings {
  readonly summary: string;
  readonly violations: readonly string[];
  /** Why the run is inconclusive. */
  readonly doubts: readonly string[];
}

/** A refusal is one that the rules allow. Any other is a violation. */
type Result = 'exact' | 'refused' | { readonly violation: string };

export async function checkArchive(
  run: ArchivedRun,
  commands: ArchiveCommands,
  size: Size,
  seed: number,
): Promise<Findings> {
  const past = new TruePast(run.outcome.history, run.startMs);
  const random = new SeededRandom(seed);
  const lines = await commands.verify();
  if ('failure' in lines)
    return {
      summary: '`backup verify` has failed:',
      violations: [lines.failure, ...run.violations],
      doubts: [],
    };
  const gaps = confirmedGaps(lines, run.gaps);
  const isInGap = (revision: number): boolean =>
    gaps.some(({ after, before }) => after < revision && revision < before);
  const lost = past.revisions.filter(isInGap).length;

  const revisions = await sample(shuffle(past.revisions, random), size.revisions, (revision) =>
    checkRestore(commands, revision, past.keysAt(revision), isInGap(revision)),
  );
  const [end, seconds] = await Promise.all([
    checkRestore(commands, 'end', past.keysAt(past.revisions.at(-1) ?? 0), false),
    sample(shuffle(past.seconds, random), size.seconds, (second) => checkSecond(commands, past, second)),
  ]);

  const count = (results: readonly Result[], wanted: Result): number =>
    results.filter((one) => one === wanted).length;
  const tally = (results: readonly Result[]): string =>
    `${count(results, 'exact')} exact, ${count(results, 'refused')} refused`;
  return {
    summary:
      `The history has ${past.revisions.length} revisions, ${past.leaseEnds} of them by expired leases. Gaps: ${gaps.length}, with ${lost} revisions.\n` +
      `Revisions: ${tally(revisions)}. Seconds: ${tally(seconds)}. The end: ${end === 'exact' ? end : 'wrong'}.`,
    violations: [
      ...run.violations,
      ...(lines.length === 1 ? [] : [`the archive of one cluster has ${lines.length} lines`]),
      ...(2 * lost < past.revisions.length ? [] : ['half of the revisions or more are in gaps']),
      ...[...revisions, end, ...seconds].flatMap((result) =>
        typeof result === 'string' ? [] : result.violation,
      ),
    ],
    doubts: [
      ...run.doubts,
      ...(past.leaseEnds > 0 ? [] : ['no lease with keys has expired']),
      ...(revisions.length - count(revisions, 'refused') < size.revisions
        ? ['too few revisions were restored']
        : []),
      ...(count(seconds, 'refused') < seconds.length ? [] : ['every second was refused']),
    ],
  };
}

/** The gaps that `backup verify` shows, and that an archiver has reported. */
function confirmedGaps([line]: readonly VerifiedLine[], reported: readonly Gap[]): Gap[] {
  const stretches = line?.restorable ?? [];
  // A gap is reported when it is found. It ends only with the next base, so its bounds may differ.
  return stretches
    .slice(1)
    .map(({ firstRevision }, at) => ({ after: stretches[at]?.lastRevision ?? 0, before: firstRevision }))
    .filter((shown) => reported.some(({ after, before }) => after < shown.before && shown.after <= before));
}

/** Checks `wanted` points, and takes the next one for each that is refused. */
async function sample(
  points: number[],
  wanted: number,
  check: (point: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  await inParallel(wanted, WIDTH, async () => {
    for (let point = points.pop(); point !== undefined; point = points.pop()) {
      const result = await check(point);
      results.push(result);
      if (result !== 'refused') return;
    }
  });
  return results;
}

async function checkRestore(
  commands: ArchiveCommands,
  point: number | 'end',
  expected: readonly Item[],
  mayBeRefused: boolean,
): Promise<Result> {
  const name = point === 'end' ? 'the end' : `revision ${point}`;
  const found = await commands.restore(point);
  if ('failure' in found)
    return mayBeRefused && REFUSAL.test(found.failure)
      ? 'refused'
      : { violation: `${name} was not restored: ${found.failure}` };
  if (areSame(found, expected)) return 'exact';
  const onlyIn = (items: readonly Item[], others: readonly Item[]): string => {
    const own = items.filter((item) => !others.some((other) => areSame([item], [other])));
    return own.slice(0, 3).map(describeItem).join(', ') || 'nothing';
  };
  return {
    violation: `the restore of ${name} lacks ${onlyIn(expected, found)}, and has ${onlyIn(found, expected)} instead`,
  };
}

async function checkSecond(commands: ArchiveCommands, past: TruePast, second: number): Promise<Result> {
  const time = new Date(1_000 * second).toISOString();
  const found = await commands.keysAt(time);
  if ('failure' in found)
    return REFUSAL.test(found.failure) ? 'refused' : { violation: `${time} was not read: ${found.failure}` };
  const textOf = (keys: readonly PrintedKey[]): string =>
    JSON.stringify(keys.map(({ key, value, lease = 0 }) => [key, value, lease]));
  const isFound = (revision: number): boolean => textOf(past.keysAt(revision)) === textOf(found);
  const allowed = past.revisionsAt(second);
  if (allowed.some(isFound)) return 'exact';
  const actual = past.revisions.find(isFound);
  const what = actual === undefined ? 'no revision' : `revision ${actual}`;
  return {
    violation: `${time} has the keys of ${what}, but should have those of one from ${allowed[0]} to ${allowed.at(-1)}`,
  };
}
