import { expect, it, vi } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from '../testing/memory-store.test.support.ts';
import { run, type Cluster } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

const STALL_MS = 100_000;

/**
 * `stall` advances the clocks once without running any timer. `block` does the same on every call. `runningMs` returns
 * the time without these jumps.
 */
function prepareStall(): { stall: () => void; block: (ms: number) => void; runningMs: () => number } {
  const runningMs = performance.now.bind(performance);
  let stalledMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => runningMs() + stalledMs);
  vi.spyOn(process.hrtime, 'bigint').mockImplementation(() => BigInt(Math.round(performance.now() * 1e6)));
  return { stall: () => void (stalledMs = STALL_MS), block: (ms) => void (stalledMs += ms), runningMs };
}

it.each([
  ['a failover of 3 s', 3000, 'valid'],
  ['an outage that goes on after the stall', Infinity, 'invalid'],
])(
  'a run judges %s without counting the time in which the runner was stalled',
  async (_, outageMs, verdict) => {
    const { stall, runningMs } = prepareStall();
    let since = 0;
    const refuses = ({ down }: Cluster): boolean => {
      if (down.size === 0) since = runningMs();
      if (runningMs() - since > 2000) stall();
      return down.size > 0 && runningMs() - since < outageMs;
    };
    const { results, history } = await run(
      { refuses },
      { nemesis: nemesis({ faults: ['kill'] }), timeLimitSeconds: 8, tolerates: 1 },
    );
    expect(results.verdict, results.reasons.join()).toBe(verdict);
    expect(results.remarks).toEqual([expect.stringContaining('The runner itself stalled for')]);
    expect((await judgeHistory(history)).verdict).toBe(verdict);
  },
);

it('a run does not excuse an outage just because a synchronous client blocked the runner', async () => {
  const { block } = prepareStall();
  let since = 0;
  const refuses = ({ down }: Cluster): boolean => {
    if (down.size === 0) since = performance.now();
    const isOut = down.size > 0 && performance.now() - since < 60_000;
    if (isOut) block(2000);
    return isOut;
  };
  const { results, history } = await run(
    { refuses },
    { nemesis: nemesis({ faults: ['kill'] }), timeLimitSeconds: 8, tolerates: 1 },
  );
  expect(results.verdict).toBe('unknown');
  expect(results.reasons).toEqual([expect.stringContaining('the runner itself stalled repeatedly')]);
  expect((await judgeHistory(history)).reasons).toEqual(results.reasons);
});

it.each([
  ['recovers', 5000, 'valid'],
  ['never recovers', Infinity, 'invalid'],
])(
  'if the runner stalls after the last fault, it still waits for a system that %s',
  async (_, outageMs, verdict) => {
    const { stall, runningMs } = prepareStall();
    const store = new MemoryStore('register');
    let since = Infinity;
    const { results } = await runInMemory({
      workload: 'register',
      client: clientOf((__, operation) => {
        const downMs = runningMs() - since;
        if (downMs > 3000) stall();
        return downMs > 0 && downMs < outageMs && operation.f !== 'read'
          ? { type: 'fail' }
          : store.apply(operation);
      }),
      nemesis: faultAfter(20, () => (since = runningMs())),
      ratePerSecond: 20,
    });
    expect(results.verdict, results.reasons.join()).toBe(verdict);
  },
);

it('a late write still gets its full time to converge if the runner stalls during the final reads', async () => {
  const { stall, runningMs } = prepareStall();
  const store = new MemoryStore('set');
  let lastAddAt = 0;
  const { results } = await runInMemory({
    workload: 'set',
    client: clientOf((_, operation) => {
      if (operation.f !== 'add') {
        if (runningMs() - lastAddAt > 3000) stall();
        return store.apply(operation);
      }
      lastAddAt = runningMs();
      void pauseFor(6000).then(() => store.apply(operation));
      return { type: 'ok' };
    }),
    nemesis: faultAfter(40),
    ratePerSecond: 50,
  });
  expect(results.verdict, results.reasons.join()).toBe('valid');
});

it.each([
  [true, 1, 'unknown'],
  [false, 1, 'invalid'],
])(
  'a stall of the runner makes a timeout inconclusive (stalled: %s, required availability: %i, verdict: %s)',
  async (stalls, availability, verdict) => {
    const { stall } = prepareStall();
    const store = new MemoryStore('register');
    let count = 0;
    const { results } = await runInMemory({
      workload: 'register',
      client: clientOf((_, operation) => {
        if (++count !== 30) return store.apply(operation);
        if (stalls) stall();
        return { type: 'info', error: 'timeout' };
      }),
      nemesis: faultAfter(40),
      ratePerSecond: 50,
      availability,
    });
    expect(results.verdict, results.reasons.join()).toBe(verdict);
  },
);
