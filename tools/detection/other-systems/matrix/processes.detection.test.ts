import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { it } from 'vitest';

import { executeExperiment } from '../../../../packages/chaos/src/runner/run/run-experiment.ts';
import { toExperiment } from '../../../../packages/chaos/src/runner/test-file/to-experiment.ts';
import { withBundle } from './bundle.ts';
import { plainTest } from './plain-test.ts';
import { expectedOf, type Trial } from './trial.ts';

/** Each case lists the faults that expose its defect, and a pattern for the reason of its verdict. */
const SAMPLE: readonly (Pick<Trial, 'variant' | 'workload' | 'node'> & {
  faults: string[];
  reason: RegExp;
})[] = [
  { variant: 'correct', workload: 'kv', node: 'n1', faults: ['partition-leader', 'kill'], reason: /^$/ },
  { variant: 'forgets-on-restart', workload: 'lock', node: 'n2', faults: ['kill'], reason: /held/ },
  {
    variant: 'acks-before-replication',
    workload: 'set',
    node: 'n3',
    faults: ['partition-leader'],
    reason: /was acknowledged, but/,
  },
  { variant: 'never-converges', workload: 'counter', node: 'n1', faults: ['kill'], reason: /n1/ },
  {
    variant: 'non-atomic-transactions',
    workload: 'bank',
    node: 'n2',
    faults: ['kill'],
    reason: /found a total/,
  },
];

/** Runs that start together in one process would otherwise choose the same free ports. */
const withPorts = SAMPLE.map((each, at) => ({ ...each, firstPort: 21_000 + 100 * at }));

it.concurrent.for(withPorts)(
  'the server variant $variant gets the expected verdict from the workload $workload on real processes',
  async ({ faults, reason, firstPort, ...rest }, { expect, onTestFinished }) => {
    const trial = { ...rest, seed: 1, hasStatus: true };
    const store = await mkdtemp(join(tmpdir(), 'seaworthy-matrix-'));
    onTestFinished(() => rm(store, { recursive: true, force: true }));
    const { results } = await withBundle('server/main.ts', (program) => {
      const test = plainTest(trial, program, fetch).with({
        env: 'local',
        nemesis: faults,
        timeLimit: '25s',
        rate: 30,
      });
      const experiment = toExperiment(test.definition, trial.seed);
      return executeExperiment(
        {
          ...experiment,
          makeEnvironment: (options) => experiment.makeEnvironment(Object.assign({ firstPort }, options)),
        },
        { store, stopAtFirstViolation: true },
      );
    });
    expect({ verdict: results.verdict, reasons: results.reasons.join('\n') }).toEqual({
      verdict: expectedOf(trial),
      reasons: expect.stringMatching(reason) as string,
    });
  },
);
