import { LIMIT_SECONDS, type Run, type Score } from './judge.ts';

const MAX_REASON = 300;

export function formatRun(run: Run): string {
  const { finding, seed, isTwin, seconds, reason, folder } = run;
  const heading = `${finding.name}${isTwin ? ' twin' : ''}, seed ${seed}: ${outcomeOf(run)}, ${Math.round(seconds)} s`;
  return [heading, reason?.slice(0, MAX_REASON), folder].filter((line) => line !== undefined).join('\n    ');
}

function outcomeOf({ isTwin, verdict, hasAnomaly, seconds }: Run): string {
  if (isTwin || verdict === 'error') return verdict.toUpperCase();
  if (hasAnomaly) return seconds <= LIMIT_SECONDS ? 'found' : 'found too late';
  return `missed (${verdict === 'invalid' ? 'INVALID for another reason' : verdict.toUpperCase()})`;
}

export function formatTable(scores: readonly Score[]): string {
  const rows = scores.map(({ name, found, of, seconds, twin, passes }) => [
    name,
    `${found}/${of}`,
    ...[median(seconds), seconds.at(-1)].map((time) => (time === undefined ? '-' : `${Math.round(time)} s`)),
    twin?.toUpperCase() ?? '-',
    passes ? '' : 'FAILED',
  ]);
  return [['finding', 'found', 'median', 'worst', 'twin'], ...rows]
    .map((row) => row.map((text, column) => text.padEnd(column === 0 ? 22 : 9)).join(''))
    .map((line) => line.trimEnd())
    .join('\n');
}

function median(sorted: readonly number[]): number | undefined {
  const middle = (sorted.length - 1) / 2;
  const [low, high] = [sorted[Math.floor(middle)], sorted[Math.ceil(middle)]];
  return low === undefined || high === undefined ? undefined : (low + high) / 2;
}
