import { describe, expect, it } from 'vitest';

import { chooseEnvironment } from '../../environment/choose-environment.ts';
import { planFaults, plannedNemesis } from '../../nemesis/planned-faults.ts';
import { repeatTest } from '../repeat-test.ts';
import { executeExperiment } from '../run-experiment.ts';
import { checkExperiment } from '../setup/check-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';

const notReached = (): never => expect.unreachable();

const EXPERIMENT: Experiment = {
  name: 'x',
  nodes: ['n1'],
  makeEnvironment: notReached,
  makeClient: notReached,
  workload: 'kv',
  seed: 1,
  timeLimitSeconds: 1,
  concurrency: 1,
  ratePerSecond: 1,
};

const run = (fields: object, options: object = {}): Promise<unknown> =>
  executeExperiment({ ...EXPERIMENT, ...fields }, { store: '/dev/null/store', ...options });
const choose = (system: object, options: object = {}): Promise<unknown> =>
  chooseEnvironment('local', { system: { name: 'x', ...system }, ...options } as never);

describe('an unknown option is refused with the name to use', () => {
  it.each<[string, string, (extra: object) => unknown]>([
    ['timeLimit', 'timeLimitSeconds', run],
    ['besides', 'extraWorkloads', run],
    ['leaderTimeoutMs', 'startTimeoutMs', run],
    ['windUp', 'finalCheck', run],
    ['keep', 'keepData', (extra) => run({}, extra)],
    ['job', 'jobs', (extra) => repeatTest({ seed: 1, ...extra }, notReached)],
    ['kind', 'kinds', (extra) => planFaults({ seed: 1, nodes: ['n1'], durationMs: 20_000, ...extra })],
    ['repeat', 'repeats', (extra) => plannedNemesis([], extra)],
    ['port', 'firstPort', (extra) => choose({}, extra)],
    ['member', 'members', choose],
    ['dataDirectory', 'dataDir', (container) => choose({ container })],
  ])('%s', async (given, wanted, call) => {
    await expect(Promise.resolve({ [given]: 1 }).then(call)).rejects.toMatchObject({
      code: 'bad_arguments',
      message: expect.stringMatching(`unknown option "${given}" .*"${wanted}"`) as string,
    });
  });
});

describe('an instance of a class', () => {
  class WithState {
    readonly calls = 0;
  }

  it('may have fields of its own, but its options are checked', () => {
    expect(() => checkExperiment(Object.assign(new WithState(), EXPERIMENT))).not.toThrow();
    expect(() => checkExperiment(Object.assign(new WithState(), EXPERIMENT, { keys: 0 }))).toThrow(
      'keys: expected at least 1, found 0',
    );
  });

  it('is refused if it has a method that is no longer called', () => {
    class WithWindUp extends WithState {
      windUp(): string[] {
        return ['a backup is missing'];
      }
    }
    expect(() => checkExperiment(Object.assign(new WithWindUp(), EXPERIMENT))).toThrow(
      'renamed to "finalCheck"',
    );
  });
});

it('a missing option is refused with what was expected', () => {
  const { concurrency: _, ...rest } = EXPERIMENT;
  expect(() => checkExperiment(rest as Experiment)).toThrow(
    'concurrency: expected a number above 0, found undefined',
  );
});
