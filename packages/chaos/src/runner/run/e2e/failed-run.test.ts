import { readFile } from 'node:fs/promises';

import { describe, expect, it } from 'vitest';

import { analyzeRun } from '../../../seaworthy/system/analyze-run.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Checker } from '../../checkers/checker.ts';
import { MixedUpAnswers } from '../../clients/mixed-up-answers.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Outcome } from '../../history/operation.ts';
import { ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { defineWorkload, type Workload } from '../../workloads/workload.ts';
import { summarize } from '../output/summary.ts';
import { repeatTest } from '../repeat-test.ts';
import type { Experiment } from '../setup/experiment.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

type Test = Partial<Experiment> & { readonly workload: Workload };

function oops(): never {
  throw new Error('oops');
}

function soldTwice(all: readonly CompletedOperation[]): string[] {
  const sold = all.filter(({ f, type }) => f === 'take' && type === 'ok').map(({ result }) => result);
  return new Set(sold).size < sold.length ? ['a ticket was sold twice.'] : [];
}

const soldTwiceSoFar: Checker = {
  name: 'tickets',
  start() {
    const sold: Json[] = [];
    const isViolated = (): boolean => new Set(sold).size < sold.length;
    return {
      observe: ({ f, type, value }) => void (f === 'take' && type === 'ok' && sold.push(value)),
      isViolated,
      finish: () =>
        isViolated()
          ? { verdict: 'invalid', violations: [{ sentence: 'a ticket was sold twice.' }] }
          : { verdict: 'valid', violations: [] },
    };
  },
};

/** `isLate` tells whether the first 30 tickets have been sold. A broken system sells the tenth one twice. */
function tickets(isBroken: boolean, change: (isLate: () => boolean, base: Workload) => Partial<Test>): Test {
  let sold = 0;
  const workload = defineWorkload({
    name: 'tickets',
    generator: { f: 'take' },
    checker: soldTwice,
    done: 'acknowledged',
  });
  const client = clientOf(() => ({ type: 'ok', value: ++sold === 11 && isBroken ? 10 : sold }));
  return { workload, client, nemesis: faultAfter(20), ...change(() => sold > 30, workload) };
}

function checkerThat(methods: Partial<ReturnType<Checker['start']>>): Checker {
  const sound = { observe: () => undefined, finish: () => ({ verdict: 'valid', violations: [] }) as const };
  return { name: 'second', start: () => ({ ...sound, ...methods }) };
}

const ENDINGS: Readonly<Record<string, Parameters<typeof tickets>[1]>> = {
  'an answer of the wrong type': (isLate, base) => ({
    workload: { ...base, results: { take: (value: Json) => (isLate() ? oops() : value) } },
  }),
  'a generator that throws': (isLate, base) => ({
    workload: { ...base, generator: () => (isLate() ? oops() : { f: 'take' }) },
  }),
  'a `done` that throws': (isLate, base) => ({
    workload: {
      ...base,
      checker: soldTwiceSoFar,
      done: { ask: { f: 'read' }, when: () => !isLate() || oops() },
    },
  }),
  'a checker that throws during the run': (isLate, base) => ({
    workload: { ...base, checker: [checkerThat({ observe: () => void (isLate() && oops()) }), soldTwice] },
  }),
  'a checker that throws at the end': (_, base) => ({ workload: { ...base, checker: [oops, soldTwice] } }),
  'a clean-up that fails': () => ({
    makeEnvironment: async () => Object.assign(new ScriptedEnvironment(), { stop: async () => oops() }),
  }),
  'a log that cannot be collected': (isLate) => ({
    makeEnvironment: async () =>
      Object.assign(new ScriptedEnvironment(), { logFile: () => (isLate() ? oops() : '/nowhere') }),
  }),
};

describe.each(Object.entries(ENDINGS))('a run with %s', (_, ending) => {
  it('reports both its violation and the error, even when it is analyzed again', async () => {
    const test = tickets(true, ending);
    const { folder, experiment, results } = await runInMemory(test);
    expect(summarize(experiment, results, '')).toMatch(/^INVALID[^]*sold twice[^]*oops/m);
    for (const file of ['results', 'report'] as const)
      expect(await readFile(folder.file(file), 'utf8')).toMatch(/sold twice[^]*oops/);
    expect((await analyzeRun(folder, { workload: test.workload })).results.verdict).toBe('invalid');
  });

  it('fails with the error if it has no violation', async () => {
    await expect(runInMemory(tickets(false, ending))).rejects.toThrow(/oops/);
  });
});

it('a run reports a violation even if the checker fails after finding it', async () => {
  const { results } = await runInMemory(
    tickets(false, (isLate, base) => ({
      workload: { ...base, checker: checkerThat({ isViolated: isLate, finish: oops }) },
    })),
  );
  expect(results.verdict).toBe('invalid');
  expect(results.reasons.join()).toMatch(/second: the checker found a violation.*oops/);
});

describe('a failed run has no verdict', () => {
  it('if the only objection comes from a checker that did not get its final reads', async () => {
    const checker = checkerThat({
      finish: () => ({ verdict: 'invalid', violations: [{ sentence: 'lost' }] }),
    });
    const test = tickets(false, (isLate, base) => ({
      workload: {
        ...base,
        generator: () => (isLate() ? oops() : { f: 'take' }),
        final: { f: 'read' },
        checker,
      },
    }));
    await expect(runInMemory(test)).rejects.toThrow(/oops/);
  });

  it('if the only objection comes from a checker that may have missed unfinished jobs', async () => {
    const test = tickets(false, (isLate) => ({
      workload: {
        name: 'mails',
        done: { ask: () => undefined, when: () => true },
        generator: () => (isLate() ? oops() : { f: 'take' }),
        checker: () => ['no mail.'],
      },
    }));
    await expect(runInMemory(test)).rejects.toThrow(/oops/);
  });

  it('if a checker objects while the system is still settling', async () => {
    let reads = 0;
    const isLost = (all: readonly CompletedOperation[]): string[] =>
      all.findLast(({ final }) => final)?.result === 'settled' ? [] : ['lost.'];
    const test = tickets(false, (_, base) => ({
      client: clientOf((__, { f }) => ({ type: 'ok', value: f === 'read' && ++reads > 6 ? 'settled' : 0 })),
      workload: { ...base, final: { f: 'read' }, convergenceMs: 1000, checker: [isLost, oops] },
    }));
    await expect(runInMemory(test)).rejects.toThrow(/oops/);
  });

  it('if no operation has succeeded', async () => {
    const test = tickets(false, (_, base) => ({
      workload: { ...base, results: { take: oops }, checker: () => ['nothing was sold.'] },
    }));
    await expect(runInMemory(test)).rejects.toMatchObject({ code: 'bad_client' });
  });

  it('if the client has mixed its answers up', async () => {
    let calls = 0;
    const client = clientOf((): Outcome => {
      if (++calls > 30) throw new MixedUpAnswers('a line too many');
      return { type: 'ok', value: 1 };
    });
    await expect(runInMemory(tickets(false, () => ({ client })))).rejects.toThrow('a line too many');
  });

  it('if the client has never returned a value', async () => {
    const store = new MemoryStore('register');
    const client = clientOf((_, operation): Outcome => {
      if (store.count > 100) return 'ok' as never;
      const outcome = store.apply(operation);
      return operation.f === 'read' ? { type: 'ok' } : outcome;
    });
    await expect(runInMemory({ workload: 'register', client })).rejects.toMatchObject({ code: 'bad_client' });
  });
});

it('a series is invalid if one run is invalid, even if a parallel run fails', async () => {
  const { verdict } = await repeatTest({ seed: 1, count: 2, jobs: 2 }, async (seed) =>
    seed === 1 ? await runInMemory(tickets(true, () => ({}))) : oops(),
  );
  expect(verdict).toBe('invalid');
});
