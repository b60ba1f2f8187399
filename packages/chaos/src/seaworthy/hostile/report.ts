import { grouped } from '../simulation/report/summary.ts';
import type { HostileAnswer } from './job.ts';
import { isTimely } from './judge.ts';
import type { LatencyStats, HostileResults, ServerResult, StepResult } from './results.ts';

const MIB = 1_048_576;
const COLUMN = 10;
const HEADER = ['median', 'p99', 'longest'].map((name) => name.padStart(COLUMN)).join('');

const INDENT = ' '.repeat(HEADER.length);

/** The header of the table, and the row of the baseline client alone. */
export function formatBaseline(alone: LatencyStats): string {
  return [
    `${HEADER}  latency of the well-behaved client while running with:`,
    `${columns(alone)}  no other clients${othersOf(alone)}`,
  ].join('\n');
}

/** A row for each kind: the baseline client's latencies, the kind's requests, and their responses. */
export function formatStep({ kinds, polite, health }: StepResult): string {
  const { asked, failed, why } = health;
  const [first = '', ...more] = kinds.map(({ name, answer }) => `${name}: ${formatAnswer(answer)}`);
  return [
    `${columns(polite)}  ${first}`,
    ...more.map((kind) => `${INDENT}+ ${kind}`),
    ...(failed === 0 ? [] : [`${INDENT}  ${failed} of ${asked} health checks failed (${why})`]),
  ].join('\n');
}

function columns({ waits }: LatencyStats): string {
  return [waits.medianMs, waits.p99Ms, waits.longestMs].map((wait) => ms(wait).padStart(COLUMN)).join('');
}

function othersOf(stats: LatencyStats): string {
  return isTimely(stats) ? '' : `; other programs used ${Math.round(100 * stats.others)} % of the CPU time`;
}

/** The final summary. `reasons`: why the run failed. */
export function formatSummary(results: HostileResults, reasons: readonly string[]): string {
  const { alone, beside, servers, written, lost } = results;
  return [
    `${columns(beside)}  all of them${othersOf(beside)}`,
    `The p99 latency was ${(beside.waits.p99Ms / alone.waits.p99Ms).toFixed(1)} times as high as without other clients.`,
    '',
    `The servers have ${grouped(written - lost.length)} of ${grouped(written)} keys that the well-behaved client wrote.`,
    ...servers.map(formatServer),
    ...(isTimely(beside) && isTimely(alone)
      ? []
      : ['Other programs kept this computer busy, so latencies are not judged.']),
    ...reasons.map((reason) => `- ${reason}`),
    reasons.length === 0 ? 'PASSED' : 'FAILED',
  ].join('\n');
}

function formatAnswer(answer: HostileAnswer): string {
  if ('error' in answer) return `failed: ${answer.error.split('\n')[0] ?? ''}`;
  const did = Object.entries(answer.did).map(([what, count]) => `${grouped(count)} ${what}`);
  const heard = Object.entries(answer.heard)
    .sort(([, a], [, b]) => b.count - a.count)
    .map(([what, { count, longestMs }]) => `${what} ${grouped(count)} (≤ ${ms(longestMs)})`);
  return `${did.join(', ')}; responses: ${heard.join(', ') || 'none'}`;
}

function formatServer({ id, before, after, log }: ServerResult): string {
  const warnings = Object.entries(log.warnings).map(([what, count]) => `${what} ${grouped(count)}`);
  const warned = warnings.length === 0 ? '' : `; warned: ${warnings.join(', ')}`;
  if (before === null || after === null)
    return `${id}: memory and descriptors are unknown on this system${warned}`;
  const memory = `${mib(before.residentBytes)} before, ${mib(after.residentBytes)} after, ${mib(after.peakBytes)} peak`;
  const working = `${mib(before.workingBytes)} before, ${mib(after.workingBytes)} after`;
  return `${id}: memory ${memory}; used memory without the stored data ${working}; descriptors ${before.descriptors} before, ${after.descriptors} after${warned}`;
}

function mib(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}

function ms(milliseconds: number): string {
  return milliseconds < 1000
    ? `${milliseconds.toFixed(milliseconds < 10 ? 1 : 0)} ms`
    : `${(milliseconds / 1000).toFixed(1)} s`;
}
