import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { RateLimiter, type RateLimits } from './rate-limiter.ts';

/**
 * Returns how many requests per second are admitted for each caller, measured over ten seconds. Each caller makes its
 * number of `attempts` every 10 ms.
 */
function through(
  limits: RateLimits,
  attempts: Readonly<Record<string, number>>,
  bytes = 0,
): Record<string, number> {
  const clock = new VirtualClock();
  const limiter = new RateLimiter(clock, limits);
  const passed = Object.fromEntries(Object.keys(attempts).map((caller) => [caller, 0]));
  for (let round = 0; round < 1_100; round++) {
    clock.advance(10);
    for (const [caller, count] of Object.entries(attempts))
      for (let attempt = 0; attempt < count; attempt++)
        // Skip the first second, which may include a burst.
        if (limiter.take(caller, bytes) === 0 && round >= 100) passed[caller] = (passed[caller] ?? 0) + 0.1;
  }
  return Object.fromEntries(Object.entries(passed).map(([caller, rate]) => [caller, Math.round(rate)]));
}

describe('a rate limit', () => {
  it('applies to each caller separately', () => {
    expect(through({ requestsEach: 100 }, { greedy: 50, modest: 1 })).toEqual({ greedy: 100, modest: 100 });
    expect(through({ bytesEach: 10_000 }, { greedy: 50 }, 1_000)).toEqual({ greedy: 10 });
  });

  it('that all callers share serves modest callers in full, and splits the rest among greedy callers', () => {
    const rates = through({ requests: 1_000 }, { a: 50, b: 20, modest: 1 });
    expect(rates['modest']).toBe(100);
    expect((rates['a'] ?? 0) + (rates['b'] ?? 0)).toBeGreaterThan(850);
    expect((rates['a'] ?? 0) + (rates['b'] ?? 0)).toBeLessThanOrEqual(910);
    expect(rates['b']).toBeGreaterThan(300);
  });

  it('allows a burst, and then tells the caller exactly when to retry', () => {
    const clock = new VirtualClock();
    const limiter = new RateLimiter(clock, { requestsEach: 10, burstMs: 500 });
    clock.advance(10_000);
    const waits = Array.from({ length: 7 }, () => limiter.take('a', 0));
    expect(waits).toEqual([0, 0, 0, 0, 0, 0, 100]);
    clock.advance(99);
    expect(limiter.take('a', 0)).toBe(1);
    clock.advance(1);
    expect(limiter.take('a', 0)).toBe(0);
  });

  it('is not created unless a rate is configured', () => {
    const clock = new VirtualClock();
    expect([RateLimiter.of(clock, undefined), RateLimiter.of(clock, { burstMs: 5 })]).toEqual([null, null]);
    expect(RateLimiter.of(clock, { bytes: 5 })).not.toBeNull();
  });
});
