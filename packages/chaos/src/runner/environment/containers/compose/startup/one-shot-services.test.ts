import { expect, it } from 'vitest';

import type { ContainerState } from '../../container-state.ts';
import { awaitSetUp, describeLateExits } from './one-shot-services.ts';

it.each<[string, boolean, number[], ContainerState['health'], RegExp]>([
  ['init', true, [1, 0, 1], undefined, /^done$/],
  [
    'init',
    true,
    [1, 3],
    undefined,
    /^the service init looks like a set-up service.*failed 2 times, most recently with code 3/,
  ],
  ['init', false, [1, 3], undefined, /^ChaosError.*failed 2 times/],
  ['init', true, [], 'healthy', /^the service init looks like a set-up service/],
  ['worker', true, [], 'healthy', /^done$/],
  ['invoice-creator', true, [], undefined, /looks like a worker/],
])(
  'awaitSetUp judges the state of the service %s (guessed: %s, exit codes: %j, health: %s, expected: %s)',
  async (service, isGuessed, codes, health, expected) => {
    const state = { runs: true, restarts: 0, health } as ContainerState;
    const first = [state];
    const engine = {
      containerState: async () => first.pop() ?? { ...state, restarts: codes.length },
      recentExits: async () => codes.map((code, time): [string, number] => [String(time), code]),
      commandsOf: async () => ['python main.py'],
      listens: async () => false,
    };
    const outcome = await awaitSetUp(
      { service, isGuessed, id: 'id', holder: 'holder', declared: { restart: 'always' } },
      new AbortController().signal,
      { namedMs: 0, otherMs: 0, steadyMs: 0 },
      engine,
    ).catch(String);
    expect(outcome ?? 'done').toMatch(expected);
  },
);

it('describeLateExits warns that a service that exited during the workload may be a set-up service', async () => {
  const daemons = Object.entries({ migrate: '3', loader: '0', app: '1' }).map(([service, id]) => ({
    service,
    id,
  }));
  const containerState = async (id: string) =>
    ({ runs: false, isRestarting: false, exitCode: Number(id) }) as ContainerState;
  const sentences = await describeLateExits(daemons, { containerState });
  expect([...sentences.values()].map((sentence) => sentence.split(' ')[2])).toEqual(['migrate', 'loader']);
});
