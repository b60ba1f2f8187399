import type { ClockSample } from './results.ts';

/** The maximum number of samples that a run keeps, for all nodes together. */
const MAX_SAMPLES = 10_000;

/**
 * Appends a sample. When the list is full, half of it is dropped: the samples that differ least from their neighbours,
 * so that jumps of a clock remain visible.
 */
export function addClockSample(samples: ClockSample[], sample: ClockSample, most = MAX_SAMPLES): void {
  if (samples.push(sample) <= most) return;
  const nodes = new Set(samples.map(({ node }) => node));
  const ranked = [...nodes].flatMap((node) => {
    const own = samples.filter((other) => other.node === node);
    return own.map((one, at) => ({ one, change: Math.max(gap(one, own[at - 1]), gap(one, own[at + 1])) }));
  });
  ranked.sort((a, b) => (a.change === b.change ? 0 : b.change - a.change));
  const kept = ranked.slice(0, most / 2).map(({ one }) => one);
  samples.splice(0, samples.length, ...kept.sort((a, b) => a.time - b.time));
}

function gap(a: ClockSample, b: ClockSample | undefined): number {
  if (b === undefined) return Infinity;
  return Math.abs(a.wallOffsetMs - b.wallOffsetMs) + Math.abs(a.monotonicOffsetMs - b.monotonicOffsetMs);
}
