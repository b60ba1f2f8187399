import type { LatencyStats, HostileResults, ServerResult, StepResult } from './results.ts';
import type { HostileAnswer } from './job.ts';
import { HANGING_MS } from './callers/http-call.ts';
import { FATAL_FAILURES } from './health-probe.ts';

const MIB = 1_048_576;

/** The limit for the baseline client's p99 latency, over all kinds together. */
const MOST_MS = 250;
/** The limit is higher by this factor for a single step, and in a short run. */
const TOLERANCE = 2;
/**
 * The minimum number of requests for judging latencies. With fewer, a handful of requests would decide the 99th
 * percentile.
 */
const ENOUGH_REQUESTS = 500;
/** If other programs use a larger share of the CPU, latencies cannot be attributed to the servers. */
const MOST_OF_OTHERS = 0.25;
/**
 * The allowed growth of resident memory. It covers the stored data, the in-memory log, and the memory that V8 and the
 * allocator retain.
 */
const MORE_BYTES = 384 * MIB;
/**
 * The allowed growth of used memory outside the store: the log in memory, sessions, and uncollected garbage.
 */
const MORE_WORKING_BYTES = 80 * MIB;
const MORE_DESCRIPTORS = 16;
/** The limit for a server's peak resident memory. */
const PEAK_BYTES = 768 * MIB;
/** Responses that no request may cause. */
const FORBIDDEN_RESPONSES = ['internal', '500'];

/** The reasons why the run failed; empty if it passed. */
export function judgeHostile(results: HostileResults): string[] {
  const { alone, steps, servers, written, lost, equal, interrupted } = results;
  return [
    ...(interrupted ? ['the run was interrupted'] : []),
    ...judgeLeaderTerms(results),
    ...steps.flatMap((step) => judgeStep(step, alone)),
    ...judgeAll(results),
    ...servers.flatMap(judgeServer),
    ...(isTimely(results.beside) && !interrupted ? servers.flatMap(judgeWorkingMemory) : []),
    ...(written === 0 ? ['the well-behaved client could not write anything'] : []),
    ...someOf(lost, (first) => `${lost.length} keys of the well-behaved client are lost: ${first}`),
    ...(equal ? [] : ['the servers have different data']),
  ];
}

/** Whether other programs left this run enough CPU for latencies to be meaningful. */
export function isTimely({ others }: LatencyStats): boolean {
  return others <= MOST_OF_OTHERS;
}

/**
 * Judges the latencies of the whole run. In a short run, servers that have not warmed up face several kinds of clients
 * at once, and a single disk stall takes more than 1 % of the time. Such a run is therefore judged by its second-worst
 * step.
 */
function judgeAll({ steps, beside, alone }: HostileResults): string[] {
  const isShort = steps.length > 0 && steps.every(({ kinds }) => kinds.length > 1);
  if (!isShort) return judgeWaits('all kinds', beside, alone, 1);
  const [worst, second = worst] = steps
    .map(({ polite }) => polite)
    .sort((a, b) => b.waits.p99Ms - a.waits.p99Ms);
  return judgeWaits('more than one group of kinds', second as LatencyStats, alone, TOLERANCE);
}

function judgeLeaderTerms({ reign: first, steps }: HostileResults): string[] {
  let before = first;
  return steps.flatMap((step) => {
    const { reign } = step;
    if (reign === null) return [`${nameOf(step)}: after this step, no server knew a leader`];
    const { term, leader } = before;
    before = reign;
    if (reign.term === term && reign.leader === leader) return [];
    return [
      `${nameOf(step)}: the leader changed from ${leader} (term ${term}) to ${reign.leader} (term ${reign.term})`,
    ];
  });
}

function judgeStep(step: StepResult, alone: LatencyStats): string[] {
  const { kinds, polite, troubles, health } = step;
  const name = nameOf(step);
  return [
    ...(polite.waits.requests < ENOUGH_REQUESTS ? [] : judgeWaits(name, polite, alone, TOLERANCE)),
    ...someOf(
      troubles,
      (first) => `${name}: ${troubles.length} requests of the well-behaved client failed: ${first}`,
    ),
    ...(health.inARow < FATAL_FAILURES || !isTimely(polite)
      ? []
      : [`${name}: a server failed ${health.inARow} health checks in a row (${health.why})`]),
    ...kinds.flatMap((kind) => judgeAnswer(kind.name, kind.answer)),
  ];
}

function judgeWaits(name: string, beside: LatencyStats, alone: LatencyStats, leeway: number): string[] {
  const { p99Ms } = beside.waits;
  const most = leeway * MOST_MS;
  if (p99Ms <= most || !isTimely(beside) || !isTimely(alone)) return [];
  return [
    `${name}: the p99 latency of the well-behaved client was ${p99Ms.toFixed(1)} ms, more than ${most.toFixed(1)} ms`,
  ];
}

function judgeAnswer(name: string, answer: HostileAnswer): string[] {
  if ('error' in answer) return [`${name}: the misbehaving clients could not run: ${answer.error}`];
  const heard = Object.entries(answer.heard);
  return [
    ...heard
      .filter(([what]) => FORBIDDEN_RESPONSES.includes(what))
      .map(([what, { count }]) => `${name}: the servers answered with ${what} ${count} times`),
    ...heard
      .filter(([what, { longestMs }]) => what === 'no answer' || (what === 'busy' && longestMs > HANGING_MS))
      .map(
        ([what, { count, longestMs }]) =>
          `${name}: ${count} requests got ${what === 'busy' ? 'the answer busy' : what}, after waiting up to ${Math.round(longestMs)} ms`,
      ),
  ];
}

function judgeServer({ id, ended, ready, before, after, log }: ServerResult): string[] {
  return [
    ...(ended === null ? [] : [`${id} stopped: ${ended}`]),
    ...(ready ? [] : [`${id} is not ready at the end`]),
    ...someOf(log.errors, (first) => `${id} logged ${log.errors.length} errors: ${first}`),
    ...(before === null || after === null
      ? []
      : [
          ...(after.residentBytes <= before.residentBytes + MORE_BYTES
            ? []
            : [
                `${id} still uses ${mib(after.residentBytes)} of memory, compared to ${mib(before.residentBytes)} before`,
              ]),
          ...(after.descriptors <= before.descriptors + MORE_DESCRIPTORS
            ? []
            : [
                `${id} still has ${after.descriptors} file descriptors open, compared to ${before.descriptors} before`,
              ]),
          ...(after.peakBytes <= PEAK_BYTES
            ? []
            : [`${id} used ${mib(after.peakBytes)} of memory, more than ${mib(PEAK_BYTES)}`]),
        ]),
  ];
}

function judgeWorkingMemory({ id, before, after }: ServerResult): string[] {
  if (before === null || after === null) return [];
  const more = after.workingBytes - before.workingBytes;
  return more <= MORE_WORKING_BYTES
    ? []
    : [`${id} uses ${mib(more)} more memory than before, not counting the stored data`];
}

function someOf(list: readonly string[], report: (first: string) => string): string[] {
  const [first] = list;
  return first === undefined ? [] : [report(first)];
}

function nameOf({ kinds }: StepResult): string {
  return kinds.map(({ name }) => name).join(' + ');
}

function mib(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}
