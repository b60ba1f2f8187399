import { check, checkAsync } from '../../src/check.ts';
import type { Operation } from '../../src/operation.ts';
import { checkParallel } from '../../src/parallel/check-parallel.ts';
import type { CheckResult } from '../../src/result.ts';
import { Disagreement } from './agreement.ts';
import type { Tally } from './agreement.ts';
import { smallHistory } from './clients.ts';
import type { RandomHistory } from './clients.ts';
import { isPossible } from './reference.ts';
import type { AnySpec } from './specs.ts';

type AnyOperation = Operation<{ readonly key: unknown }, unknown>;
type AnyHistory = RandomHistory<{ readonly key: unknown }, unknown>;

/** The number of operation ids that are reserved for each small history within the combined history. */
const IDS = 64;

interface ManyWay {
  readonly name: string;
  readonly decide: (
    spec: AnySpec,
    operations: readonly AnyOperation[],
  ) => Promise<CheckResult<unknown, unknown>>;
}

const all = { explain: false, stopOnInvalid: false } as const;

/** The ways of running the checker that behave differently only if there are many partitions. */
const manyWays: readonly ManyWay[] = [
  {
    name: 'many at once, in turns',
    decide: async ({ model }, operations) => check(operations, model, { ...all, fastPaths: false }),
  },
  {
    name: 'many at once, asynchronously',
    decide: ({ model }, operations) => checkAsync(operations, model, all),
  },
];

export const threads: ManyWay = {
  name: 'many at once, in threads',
  decide: ({ model }, operations) => checkParallel(operations, model.name, { ...all, workers: 2 }),
};

/**
 * Combines the histories of these seeds into one with many keys, and compares the result for each key with the result
 * for that history alone.
 *
 * @throws {Disagreement}
 */
export async function compareMany(
  spec: AnySpec,
  seeds: readonly number[],
  tally: Tally,
  further: readonly ManyWay[] = [],
): Promise<void> {
  const histories = seeds.map((seed) => smallHistory(spec, seed) as AnyHistory);
  const expected = histories.map((history) => (isPossible(spec, history) ? 'valid' : 'invalid'));
  const together = histories.flatMap(({ operations }, i) =>
    operations.map((operation) => move(operation, i)),
  );
  for (const { name, decide } of [...manyWays, ...further]) {
    const { partitions } = await decide(spec, together);
    const found = histories.map(() => 'valid');
    for (const { verdict, operations } of partitions) {
      const history = Math.floor(operations[0]!.id / IDS);
      if (verdict !== 'valid') found[history] = verdict;
    }
    for (const [i, history] of histories.entries()) {
      if (found[i] === expected[i]) continue;
      throw new Disagreement(spec.name, history, name, `expected ${expected[i]}, found ${found[i]}`);
    }
    tally.ways.set(name, (tally.ways.get(name) ?? 0) + histories.length);
  }
}

function move(operation: AnyOperation, history: number): AnyOperation {
  const key = `${history} ${String(operation.input.key)}`;
  return { ...operation, id: history * IDS + operation.id, input: { ...operation.input, key } };
}
