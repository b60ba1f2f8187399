import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { exitCodeOf } from '../exit-codes.ts';
import { repeatTest } from '../repeat-test.ts';
import { clientOf, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

type Style = (found: string[], kept: string[]) => string[];

/**
 * Different ways in which a checker may report its findings. `kept` is a list that persists between the checker's
 * calls.
 */
const STYLES: Readonly<Record<string, Style>> = {
  stateless: (found) => found,
  total: (found) => (found.length > 0 ? [`${found.length} are wrong.`] : []),
  collecting: (found, kept) => (kept.push(...found), [...kept]),
  'collecting a total': (found, kept) => (kept.push(...found) > 0 ? [`${kept.length} are wrong.`] : []),
  'reporting once': (found, kept) => found.filter((one) => !kept.includes(one) && kept.push(one)),
};

const cases = fc.record({
  style: fc.constantFrom(...Object.keys(STYLES)),
  final: fc.constantFrom('read', 'audit', 'drain'),
  isApplication: fc.boolean(),
  hasLateSetUp: fc.boolean(),
  lagMs: fc.constantFrom(0, 300, 5000),
  /** The job that is lost, and the clusters that lose it. */
  lost: fc.integer({ min: 1, max: 20 }),
  losesIn: fc.constantFrom('the first', 'the second'),
  seed: fc.nat(1000),
});

it('a test never exits with 0 once its checker has seen a history with a lost job', async () => {
  let rejections = 0;
  const property = fc.property(
    cases,
    async ({ style, final, isApplication, hasLateSetUp, lagMs, lost, losesIn, seed }) => {
      const kept: string[] = [];
      const dueAt = new Map<Json, number>();
      let [clusters, loses, wasShown] = [0, false, false];
      const checker = (all: readonly CompletedOperation[]): string[] => {
        const done = all.findLast((one) => one.final)?.result as Json[];
        const missing = all.filter(
          ({ f, type, value }) => f === 'add' && type === 'ok' && !done.includes(value),
        );
        wasShown ||= loses && missing.some(({ value }) => value === lost);
        return (STYLES[style] as Style)(
          missing.map(({ value }) => `${Number(value)} of cluster ${clusters} is missing.`),
          kept,
        );
      };
      const client = clientOf((_, { f, value = null }) => {
        if (f === 'add')
          return {
            type: 'ok',
            value: dueAt.set(value, loses && value === lost ? Infinity : performance.now() + lagMs).size,
          };
        const done = [...dueAt].flatMap(([job, at]) => (at <= performance.now() ? [job] : []));
        if (f === 'drain') for (const job of done) dueAt.delete(job);
        return { type: 'ok', value: done };
      });
      const { verdict } = await repeatTest({ seed, count: 2 }, (next) =>
        runInMemory({
          makeEnvironment: async () => {
            loses = ++clusters === (losesIn === 'the first' ? 1 : 2);
            dueAt.clear();
            const api = { ...addressOf('n1'), role: 'api', hasClients: true };
            const nodes = isApplication
              ? [api, { ...addressOf('n2'), role: 'db', hasClients: false }]
              : [api];
            const environment = new ScriptedEnvironment();
            environment.system = { ...environment.system, leadership: 'none' };
            return Object.assign(environment, { nodes, doubts: hasLateSetUp ? ['prepare was late'] : [] });
          },
          nodes: isApplication ? ['n1', 'n2'] : ['n1'],
          workload: {
            name: 'jobs',
            done: { ask: () => undefined, when: () => true },
            generator: ({ unique }) => ({ f: 'add', value: unique() }),
            final: { f: final },
            reads: ['read'],
            checker,
          },
          client,
          nemesis: nemesis(),
          timeLimitSeconds: 12,
          concurrency: 1,
          ratePerSecond: 4,
          quietMs: 1000,
          seed: next,
        }),
      );
      rejections += Number(wasShown);
      if (wasShown) expect(exitCodeOf(verdict)).not.toBe(0);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 60 });
  expect(rejections).toBeGreaterThan(40);
});
