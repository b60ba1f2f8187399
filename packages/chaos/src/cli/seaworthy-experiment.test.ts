import { expect, it } from 'vitest';

import { policyOf } from '../runner/nemesis/interface/policy.ts';
import type { RunSettings } from './options.ts';
import { seaworthyExperiment } from './seaworthy-experiment.ts';

it.each([
  [{}, 2],
  [{ nodes: 4 }, 1],
  [{ nodes: 2 }, 0],
  [{ system: 'naive' }, 0],
  [{ operators: true }, 0],
  [{ tolerates: 1 }, 1],
] as const)('an experiment with the settings %o tolerates %s failed nodes', (settings, tolerates) => {
  expect(seaworthyExperiment(settings, 1).tolerates).toBe(tolerates);
});

it.each<[RunSettings, boolean]>([
  [{}, true],
  [{ nodes: 3, waive: ['durability'] }, true],
  [{ timeLimit: 60 }, false],
  [{ interval: 5 }, false],
  [{ thorough: true }, false],
  [{ nemesis: ['kill'] }, false],
  [{ operators: true }, false],
  [{ system: 'naive' }, false],
])('the settings %o decide whether an experiment stops at the first violation (%s)', (settings, stops) => {
  const experiment = seaworthyExperiment(settings, 1);
  expect(policyOf(experiment.nemesis, experiment).stopsAtFirstViolation).toBe(stops);
});
