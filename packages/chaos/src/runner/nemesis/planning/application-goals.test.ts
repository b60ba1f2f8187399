import { expect, it } from 'vitest';

import type { Application } from '../../history/application.ts';
import { dependencyGoals, serviceGoals } from './application-goals.ts';
import { victimOf } from './goals.ts';

const NODES = ['front', 'api', 'worker', 'db'];

it.each<[string, boolean, string[], string[], string[]]>([
  ['a stateless API behind a proxy', true, [], [], ['stops api', 'isolates api', 'pauses front']],
  ['an API with a volume', true, ['api'], [], ['pauses front']],
  ['an API that a worker needs too', true, [], ['worker>api'], ['pauses front']],
  ['a stateless service behind one that is no proxy', false, [], [], []],
])(
  'the planner decides which long faults only a thorough run needs: %s',
  (_, hasProxy, withVolume, moreCalls, deferred) => {
    const application: Application = {
      services: NODES.map((name) => ({
        name,
        nodes: [name],
        hasClients: name === 'front',
        isProxy: hasProxy && name === 'front',
        isStateless: !withVolume.includes(name),
      })),
      dependencies: ['front>api', 'api>db', 'worker>db', ...moreCalls].map((call) => {
        const [from = '', to = ''] = call.split('>');
        return { from, to, isDeclared: true, isSeen: true };
      }),
    };
    const goals = [...dependencyGoals(application, NODES), ...serviceGoals(application, NODES)].filter(
      ({ isThorough = false, leastMs = Infinity }) => isThorough && leastMs < 60_000,
    );
    expect(goals.map((goal) => `${goal.effect} ${victimOf(goal)}`)).toEqual(deferred);
  },
);
