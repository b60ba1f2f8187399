import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { gen } from '../../generators/gen.ts';
import type { Operation, Outcome } from '../../history/operation.ts';
import { defineFault } from '../../nemesis/interface/define-fault.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { clientOf, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

interface Names {
  readonly fault: string;
  readonly idleFault: string;
  readonly write: string;
  readonly read: string;
  readonly checker: string;
  readonly measurement: string;
}

const PLAIN: Names = {
  fault: 'mine',
  idleFault: 'idle',
  write: 'push',
  read: 'look',
  checker: 'own',
  measurement: 'size',
};
const OURS: readonly Names[] = [
  {
    fault: 'membership',
    idleFault: 'clock',
    write: 'cas',
    read: 'watch',
    checker: 'liveness',
    measurement: 'leadsAsBefore',
  },
  {
    fault: 'partition-leader',
    idleFault: 'partition',
    write: 'dequeue',
    read: 'txn',
    checker: 'crashes',
    measurement: 'goesPast',
  },
  {
    fault: 'kill-all',
    idleFault: 'operators',
    write: 'read',
    read: 'lock',
    checker: 'exposure',
    measurement: 'bypassed',
  },
  {
    fault: 'access',
    idleFault: 'kill',
    write: 'acquire',
    read: 'write',
    checker: 'availability',
    measurement: 'noTraffic',
  },
];

type Case = 'correct' | 'losing' | 'stuck' | 'unfelt';

/**
 * Tests a system that keeps a list of numbers. Its writes alternately answer `false` and `null`, and these answers have
 * no meaning.
 */
async function judge(names: Names, behaviour: Case) {
  const [numbers, state] = [[] as number[], { isHit: false }];
  const answer = (_: string, { f, value }: Operation): Outcome => {
    if (f === names.read) return { type: 'ok', value: [...numbers] };
    if (state.isHit && behaviour === 'stuck') return { type: 'fail' };
    return { type: 'ok', value: numbers.push(value as number) % 2 === 0 ? false : null };
  };
  const faultNamed = (name: string, isFelt: boolean) =>
    defineFault({
      name,
      start: () => void (behaviour === 'losing' && numbers.splice(0)),
      evidence: () => isFelt && { status: 'installed', measured: { [names.measurement]: true } },
      stop: () => void (state.isHit = true),
    });
  const { results } = await runInMemory({
    workload: {
      name: 'numbers',
      done: 'acknowledged',
      reads: [names.read],
      generator: gen.mix([({ unique }) => ({ f: names.write, value: unique() }), { f: names.read }], [1, 4]),
      final: { f: names.read },
      convergenceMs: 0,
      checker: Object.defineProperty(
        (operations: readonly { f: string; type: string; value: unknown; index: number }[]) =>
          operations
            .filter(
              ({ f, type, value }) =>
                f === names.write && type === 'ok' && !numbers.includes(value as number),
            )
            .slice(-1)
            .map(({ index }) => ({ sentence: 'A number was lost.', operations: [index] })),
        'name',
        { value: names.checker },
      ),
    },
    client: clientOf(answer),
    nemesis: nemesis({
      faults: [faultNamed(names.fault, true), faultNamed(names.idleFault, behaviour !== 'unfelt')],
    }),
    timeLimitSeconds: 16,
    startTimeoutMs: 4000,
    quietMs: 1000,
    ratePerSecond: 20,
    minOperations: 150,
  });
  const { verdict, causes = [], survival = [] } = results;
  return { verdict, codes: causes.map(({ code }) => code), data: survival.map(({ data }) => data) };
}

it.each([
  ['correct', 'valid'],
  ['losing', 'invalid'],
  ['stuck', 'invalid'],
  ['unfelt', 'unknown'],
] as const)(
  'the names of faults, operations and checkers do not affect the verdict: %s system (%s)',
  async (behaviour, verdict) => {
    const plain = await judge(PLAIN, behaviour);
    expect(plain.verdict).toBe(verdict);
    for (const names of OURS)
      expect({ names, ...(await judge(names, behaviour)) }).toEqual({ names, ...plain });
  },
);
