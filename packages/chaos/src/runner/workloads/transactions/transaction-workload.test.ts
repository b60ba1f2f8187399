import { SeededRandom } from '@seaworthy/core/testing';
import type { Step } from '@seaworthy/porcupine';
import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { isolation as isolationChecker } from '../../checkers/isolation.ts';
import type { Client } from '../../clients/connection.ts';
import { TransactionGenerator } from '../../generators/transaction-generator.ts';
import type { Json, Outcome } from '../../history/operation.ts';
import { judge, runWorkload } from '../../run/load/run-workload.test.support.ts';
import { recordOfWorkload } from '../../run/storing/recorded-workload.ts';
import { workloads } from '../workloads.ts';

useVirtualTime();

/** A database in memory. At snapshot isolation, a snapshot lacks the last two transactions. `answer` may spoil its answers. */
function database(answer = (value: Json[][]): Outcome => ({ type: 'ok', value })): Client {
  const states = [new Map<Json, Json>()];
  return (_node, { isolation }) => ({
    invoke({ value }) {
      const steps = value as Json[][];
      const committed = new Map(states.at(-1));
      const seen = new Map(isolation === 'snapshot-isolation' ? states.slice(-3)[0] : committed);
      const written = steps.filter(([f]) => f !== 'r').map(([, key = null]) => key);
      if (written.some((key) => seen.get(key) !== committed.get(key))) return { type: 'fail' };
      for (const step of steps) {
        const [f, key = null, one = null] = step;
        if (f === 'r') step[2] = seen.get(key) ?? null;
        else seen.set(key, f === 'w' ? one : [...((seen.get(key) ?? []) as Json[]), one]);
      }
      for (const key of written) committed.set(key, seen.get(key) ?? null);
      states.push(committed);
      return answer(steps);
    },
  });
}

/** With one process, a run is the same on any machine. */
const ALONE = { concurrency: 1 };

describe.each(['list-append', 'rw-register'] as const)('%s', (model) => {
  it('is valid on a serial database, and reads every key in the end', async () => {
    const workload = workloads[model]({ keys: 3, writesPerKey: 4 });
    const { events } = await runWorkload(workload, database(), 60, ALONE);
    const [result] = await judge(workload, events);
    expect(result).toMatchObject({ verdict: 'valid', isolation: { violated: [] }, allowed: [] });
    const keysOf = (isFinal: boolean): Json[][] =>
      events
        .filter(({ type, final = false }) => type === 'invoke' && final === isFinal)
        .map(({ value }) => (value as Json[][]).map(([, key = null]) => key));
    expect([...new Set(keysOf(true).flat())].sort()).toEqual([...new Set(keysOf(false).flat())].sort());
    expect(Math.max(...keysOf(true).map(({ length }) => length))).toBe(8);
  });

  it('allows write skew at snapshot isolation, but not at the level serializable', async () => {
    const workload = workloads[model]({ isolation: 'snapshot-isolation', keys: 4 });
    const { events } = await runWorkload(workload, database(), 200, ALONE);
    const skew = expect.arrayContaining([expect.objectContaining({ type: 'G2-item' })]) as unknown;
    expect(await judge(workload, events)).toMatchObject([{ verdict: 'valid', allowed: skew }]);
    expect(await judge(workloads[model]({ isolation: 'serializable' }), events)).toMatchObject([
      { verdict: 'invalid', violations: skew, isEarly: true },
    ]);
  });
});

describe('a mistake of the client', () => {
  const workload = workloads['list-append']();
  const withReads = (value: Json[][], found: Json): Json =>
    value.map((step) => (step[0] === 'r' ? ['r', step[1] ?? null, found] : step));

  it.each<[string, (value: Json[][]) => Omit<Outcome, 'type'>, RegExp]>([
    ['no value', () => ({}), /expected the same steps, with the value of each read filled in/],
    ['only the reads', (value) => ({ value: value.filter(([f]) => f === 'r') }), /expected the same steps/],
    ['another order', (value) => ({ value: value.toReversed() }), /expected \[.*\] as step 1/],
    [
      'another written value',
      (value) => ({ value: value.map(([f = '', k = 0]) => [f, k, []]) }),
      /expected \["append",\d+,\d+\] as step/,
    ],
    ['a list as text', (value) => ({ value: withReads(value, '1,2') }), /expected a list of whole numbers/],
    [
      'a commit that is no number',
      (value) => ({ value, commit: '0/16B3748' }),
      /commit of txn .*whole number/,
    ],
  ])('ends the run without a verdict: %s', async (_what, spoil, message) => {
    const client = database((value) => ({ type: 'ok', ...spoil(value) }));
    await expect(runWorkload(workload, client, 20, ALONE)).rejects.toMatchObject({
      code: 'bad_client',
      message: expect.stringMatching(message) as unknown,
    });
  });

  it.each<[string, (value: Json[][]) => Outcome, RegExp]>([
    [
      'no read is filled in',
      (value) => ({ type: 'ok', value: withReads(value, null) }),
      /^no read returned a value/,
    ],
    [
      'only reads succeed',
      (value) =>
        value.every(([f]) => f === 'r') ? { type: 'ok', value: withReads(value, null) } : { type: 'fail' },
      /^No transaction read or overwrote/,
    ],
  ])('leaves the verdict unknown: %s', async (_what, answer, reason) => {
    const { events } = await runWorkload(workload, database(answer), 30, ALONE);
    expect(await judge(workload, events)).toMatchObject([
      { verdict: 'unknown', isEarly: false, reason: expect.stringMatching(reason) as unknown },
    ]);
  });

  it('is not reported for a number returned as a string, or for a commit beyond 2^53', async () => {
    let commit = 2n ** 60n;
    const asText = (value: Json): Json => JSON.parse(JSON.stringify(value).replace(/\d+/g, '"$&"')) as Json;
    const client = database((value) => ({ type: 'ok', value: asText(value), commit: commit++ }));
    const { events } = await runWorkload(workload, client, 20, ALONE);
    expect(events.find(({ type }) => type === 'ok')?.commit).toBe(String(2n ** 60n));
    expect(await judge(workload, events)).toMatchObject([{ verdict: 'valid' }]);
  });
});

it('the generator never writes the same value to a key twice', () => {
  const generator = new TransactionGenerator('rw-register', { writesPerKey: 1000 });
  const retiring = new TransactionGenerator('list-append', { writesPerKey: 5, maxSteps: 6 });
  const random = new SeededRandom(1);
  const made = (by: TransactionGenerator): Step[][] => Array.from({ length: 300 }, () => by.next(random));
  const [plain, retired] = [made(generator), made(retiring)];
  expect(new Set(plain.map(({ length }) => length))).toEqual(new Set([1, 2, 3, 4]));
  const uses = (key: number): number => plain.flat().filter((step) => step[1] === key).length;
  expect(uses(0)).toBeGreaterThan(3 * uses(9));
  expect([uses(9) > 0, uses(10)]).toEqual([true, 0]);
  const writes = retired.flat().filter(([f]) => f === 'append');
  expect(new Set(writes.map(String)).size).toBe(writes.length);
  expect(Math.max(...writes.map(([, , value]) => value as number))).toBe(5);
});

it('the generator varies the number of keys between phases, unless the test sets that number', () => {
  const random = new SeededRandom(1);
  const keysByPhase = (shape: { keys?: number }): number[] => {
    const generator = new TransactionGenerator('list-append', shape, true);
    const phases = [200, 150, 50].map((length) =>
      Array.from({ length }, () => generator.next(random)).flat(),
    );
    const writes = phases.flat().filter(([f]) => f === 'append');
    expect(new Set(writes.map(String)).size).toBe(writes.length);
    return phases.map((steps) => new Set(steps.map(([, key]) => key)).size);
  };
  expect(keysByPhase({}).map((keys) => keys > 30)).toEqual([false, true, true]);
  expect(keysByPhase({ keys: 10 }).map((keys) => keys > 30)).toEqual([false, false, false]);
});

it('a stored run records the isolation level only for an unmodified built-in workload', () => {
  const builtIn = workloads['list-append']({ isolation: 'causal' });
  expect(recordOfWorkload(builtIn).workloadOptions).toEqual({ isolation: 'causal' });
  const changed = { ...builtIn, checker: isolationChecker('list-append', 'serializable') };
  const renamed = { ...workloads.log({ operationsPerKey: 5 }), name: 'list-append' };
  expect([changed, renamed].map(recordOfWorkload)).toMatchObject([
    { isOwnWorkload: true },
    { isOwnWorkload: true },
  ]);
});
