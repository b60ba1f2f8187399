import type { Run, Subject } from './subject.ts';

const MAX_REASON = 300;
/** If there are more subjects than this, the table lists only the subjects with an unexpected run. */
const MAX_ROWS = 120;

export interface Score {
  readonly subject: Subject;
  readonly runs: readonly Run[];
  /** How many runs ended as expected, and in time. */
  readonly hits: number;
  readonly passes: boolean;
}

export function isExpected({ subject, verdict, isCaught }: Run): boolean {
  return subject.isCorrect ? verdict === 'valid' : isCaught;
}

/**
 * Scores each subject. A subject fails if any of its runs has no verdict, or if it is correct and any run is INVALID.
 */
export function scoreAll(all: readonly Run[]): Score[] {
  return [...new Set(all.map(({ subject }) => subject))].map((subject) => {
    const { isCorrect, leastShare, limitSeconds = Infinity } = subject;
    const runs = all.filter((run) => run.subject === subject);
    const hits = runs.filter((run) => isExpected(run) && run.seconds <= limitSeconds).length;
    const isSound = runs.every(({ verdict }) => verdict !== 'error' && !(isCorrect && verdict === 'invalid'));
    return { subject, runs, hits, passes: isSound && hits / runs.length >= leastShare };
  });
}

export function formatRun(run: Run): string {
  const { subject, seed, verdict, isCaught, seconds, reason, folder, shrunk } = run;
  const shown =
    verdict === 'invalid' && !subject.isCorrect ? 'INVALID for another reason' : verdict.toUpperCase();
  const heading = `${subject.name}, seed ${seed}: ${isCaught && !subject.isCorrect ? 'caught' : shown} after ${Math.round(seconds)} s`;
  return [heading, reason?.slice(0, MAX_REASON), folder, shrunk?.description]
    .filter((line) => line !== undefined)
    .join('\n    ');
}

/** Formats a row for each subject. Each set then gets one row for its bugs, and one row for its correct systems. */
export function formatTable(scores: readonly Score[]): string {
  const listed = scores.filter(({ hits, runs }) => scores.length <= MAX_ROWS || hits < runs.length);
  const groupOf = ({ subject }: Score): string => `${subject.set}: ${subject.isCorrect ? 'correct' : 'bugs'}`;
  const rows = [
    ['', 'as expected', 'median', 'worst', ''],
    ...listed.map((score) => rowOf(score.subject.name, [score])),
    ...[...new Set(scores.map(groupOf))].map((group) =>
      rowOf(
        group,
        scores.filter((score) => groupOf(score) === group),
      ),
    ),
  ];
  const width = Math.max(...rows.map(([name = '']) => name.length));
  return rows
    .map(([name = '', ...cells]) =>
      [name.padEnd(width), ...cells.map((cell) => cell.padStart(12))].join('').trimEnd(),
    )
    .join('\n');
}

/** The times cover all runs that ended as expected, including runs that exceeded the time limit. */
function rowOf(name: string, scores: readonly Score[]): string[] {
  const runs = scores.flatMap((score) => score.runs);
  const seconds = runs
    .filter(isExpected)
    .map((run) => run.seconds)
    .sort((a, b) => a - b);
  const middle = (seconds.length - 1) / 2;
  const median = ((seconds[Math.floor(middle)] ?? 0) + (seconds[Math.ceil(middle)] ?? 0)) / 2;
  return [
    name,
    `${scores.reduce((sum, { hits }) => sum + hits, 0)}/${runs.length}`,
    ...[median, seconds.at(-1) ?? 0].map((time) => (seconds.length === 0 ? '-' : `${Math.round(time)} s`)),
    scores.every(({ passes }) => passes) ? '' : 'FAILED',
  ];
}
