import type { LoadPlan, LoadProgress, LoadResult } from '../../bench/index.ts';
import { describeShape } from '../../bench/shape.ts';

/** Above this event loop utilization, the load generator may be the bottleneck. */
const BUSY = 0.9;
/** A rate is missed if less than this share of it was reached. */
const REACHED = 0.99;

const HEADS = ['round', 'ops/s', 'errors', 'p50', 'p90', 'p99', 'p99.9', 'max', 'stall', 'cpu s'];

/** The load in a sentence. */
export function formatPlan(plan: LoadPlan): string {
  const { connections, distribution, inFlight, keys, mix, rate, rounds, seconds, valueBytes, warmupSeconds } =
    plan;
  const flight =
    rate === null
      ? `${whole(inFlight)} in flight`
      : `${whole(rate)} per second, up to ${whole(inFlight)} in flight`;
  return (
    `${describeShape(mix)}: values of ${whole(valueBytes)} bytes, ${counted(keys, 'key')} (${distribution}), ` +
    `${flight} over ${counted(connections, 'connection')}, ` +
    `${counted(rounds, 'round')} of ${seconds} s after ${warmupSeconds} s of warm-up`
  );
}

/** The progress line. `before` is the previous report. */
export function formatProgress(
  progress: LoadProgress,
  before: LoadProgress | undefined,
  { keys, rounds }: LoadPlan,
): string {
  const { failures, operations, phase, round, seconds } = progress;
  const same = before?.phase === phase && before.round === round ? before : undefined;
  const rate = (operations - (same?.operations ?? 0)) / (seconds - (same?.seconds ?? 0));
  const name = { fill: 'filling', 'warm-up': 'warm-up', round: `round ${round} of ${rounds}` }[phase];
  const done = phase === 'fill' ? `, ${Math.floor((100 * operations) / keys)} %` : '';
  const failed = failures === 0 ? '' : `, ${counted(failures, 'error')}`;
  return `${name}${done}: ${whole(rate)} ops/s${failed}`;
}

/** The figures of all rounds; latencies and stalls in milliseconds. */
export function benchTable({ rounds, spread }: LoadResult): string {
  const rows = rounds.map((round, index) => [
    String(index + 1),
    whole(round.opsPerSecond),
    whole(sum(Object.values(round.errors))),
    ...(['p50', 'p90', 'p99', 'p999', 'max'] as const).map((name) =>
      round.latencyMs === null ? '-' : ms(round.latencyMs[name]),
    ),
    ms(round.longestStallMs),
    round.cpuSeconds.toFixed(2),
  ]);
  if (spread !== null && rounds.length > 1)
    for (const part of ['median', 'min', 'max'] as const)
      rows.push([
        part,
        whole(spread.opsPerSecond[part]),
        '',
        ...(['p50', 'p90', 'p99', 'p999', 'max'] as const).map((name) => ms(spread[name][part])),
      ]);
  return aligned([HEADS, ...rows]);
}

/** Warnings that qualify the results: errors, a saturated generator, a missed rate. */
export function remarks({ errors, plan, rounds, spread }: LoadResult): string[] {
  const lines: string[] = [];
  for (const [code, count] of Object.entries(errors)) lines.push(`${counted(count, 'error')}: ${code}`);
  const busiest = Math.max(0, ...rounds.map(({ busy }) => busy));
  if (busiest >= BUSY)
    lines.push(
      `the load generator used ${Math.round(busiest * 100)} % of its CPU core and may be the bottleneck`,
    );
  return plan.rate === null ? lines : [...lines, ...remarksOnRate(plan.rate, rounds, spread)];
}

function remarksOnRate(rate: number, rounds: LoadResult['rounds'], spread: LoadResult['spread']): string[] {
  const lines: string[] = [];
  const lags = rounds.map(({ lagMs }) => lagMs).filter((lag) => lag !== null);
  const worst = (name: 'p50' | 'p99' | 'max'): string => ms(Math.max(...lags.map((lag) => lag[name])));
  if (lags.length > 0)
    lines.push(
      `the load generator started operations late (included in the latencies): ` +
        `p50 ${worst('p50')}, p99 ${worst('p99')}, max ${worst('max')} ms in the worst round`,
    );
  const heldBack = sum(rounds.map((round) => round.heldBack));
  if (heldBack > 0)
    lines.push(`${counted(heldBack, 'operation')} had to wait for a free slot (included in the latencies)`);
  const reached = spread?.opsPerSecond.median ?? 0;
  if (reached < REACHED * rate)
    lines.push(
      `the rate was not reached: ${whole(reached)} of ${whole(rate)} per second; ` +
        `${counted(rounds.at(-1)?.backlog ?? 0, 'operation')} were not started`,
    );
  return lines;
}

function aligned(rows: readonly (readonly string[])[]): string {
  const widths = HEADS.map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)));
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) =>
        column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[column] ?? 0),
      )
      .join('  ')
      .trimEnd();
  return rows.map(line).join('\n');
}

function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? '' : 's'}`;
}

function whole(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}

/** Formats with three significant digits. */
function ms(value: number): string {
  return value.toFixed(value < 1 ? 3 : value < 10 ? 2 : value < 100 ? 1 : 0);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
