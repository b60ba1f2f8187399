import { expect, it } from 'vitest';

import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import { ScriptedEnvironment } from '../nemesis/testing/scripted-environment.test.support.ts';
import { workloads } from '../workloads/workloads.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from './testing/memory-store.test.support.ts';

useVirtualTime();

/** The service `prepare` finishes during the workload unless the run waits for it. `wipes` says whether that destroys the data. */
async function runWithLateSetUp(
  wipes: (isAwaited: boolean) => boolean,
  isDated = true,
): Promise<[verdict: string, runs: number]> {
  const runs: { readonly store: MemoryStore; readonly isAwaited: boolean }[] = [];
  const current = () => runs.at(-1) ?? expect.unreachable();
  const { results } = await runInMemory({
    workload: isDated
      ? 'set'
      : { ...workloads.set(), rules: [], checker: () => (wipes(current().isAwaited) ? ['lost.'] : []) },
    makeEnvironment: async ({ awaited = [] }) => {
      runs.push({ store: new MemoryStore('set'), isAwaited: awaited.includes('prepare') });
      return Object.assign(new ScriptedEnvironment(), { lateSetUps: current().isAwaited ? [] : ['prepare'] });
    },
    client: clientOf((_, operation) => current().store.apply(operation)),
    nemesis: faultAfter(50, () => void (wipes(current().isAwaited) && current().store.forget())),
  });
  expect(results.assumptions?.map(({ code }) => code)).toEqual(runs.length > 1 ? ['late_set_up'] : []);
  return [results.verdict, runs.length];
}

it('a run is repeated if a late set-up service may have caused its failure', async () => {
  expect(await runWithLateSetUp((isAwaited) => !isAwaited)).toEqual(['valid', 2]);
  expect(await runWithLateSetUp(() => true)).toEqual(['invalid', 2]);
  expect(await runWithLateSetUp(() => false)).toEqual(['valid', 1]);
});

it('the repetition after a late set-up does not excuse a violation that may be due to a fault', async () => {
  expect(await runWithLateSetUp((isAwaited) => !isAwaited, false)).toEqual(['unknown', 2]);
});
