// Analyzes a timeline of successful operations (load/timeline.mjs). Times are in milliseconds on the timeline's clock.

const ON_THEIR_WAY_MS = 100;

/** The longest time without a success that overlaps with the time from `from` to `to`; null if there is none. */
function longestGapOf({ gaps }, from, to) {
  const there = gaps.filter((gap) => gap.to > from && gap.from < to);
  return there.reduce(
    (longest, gap) => (longest === null || length(gap) > length(longest) ? gap : longest),
    null,
  );
}

function length({ from, to }) {
  return to - from;
}

/**
 * The longest gap between successes that overlaps one of the spans, in milliseconds. It is 0 if all gaps were too short
 * to be recorded.
 */
export function longestStall(timeline, ...spans) {
  const gaps = spans.map(({ from, to }) => longestGapOf(timeline, from, to));
  return Math.max(0, ...gaps.filter((gap) => gap !== null).map(length));
}

/**
 * The time from a disruption at `at` until operations succeed again. Answers that were already in flight arrive shortly
 * after `at`, and do not count as a recovery.
 */
export function silenceAfter(timeline, at) {
  const gap = longestGapOf(timeline, at, at + ON_THEIR_WAY_MS);
  return gap === null ? 0 : gap.to - at;
}

/** Successes per second in a span. */
export function rateIn({ startedAt, binMs, bins }, { from, to }) {
  const first = Math.max(0, Math.ceil((from - startedAt) / binMs));
  const last = Math.floor((to - startedAt) / binMs);
  const counted = bins.slice(first, last);
  return counted.length === 0 ? 0 : (counted.reduce((a, b) => a + b, 0) / (counted.length * binMs)) * 1000;
}
