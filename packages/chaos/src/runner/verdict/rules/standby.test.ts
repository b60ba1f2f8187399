import { expect, it } from 'vitest';

import type { RunStart } from '../../history/run-notes.ts';
import { faultOf, recordedView } from '../../view/view-of.test.support.ts';
import { assumptionOfStandbys } from './standby.ts';

interface Cluster {
  /** The nodes that serve before a fault, and after it. */
  readonly serving: readonly [before: string, after: string];
  /** The leader before the fault, and after it. */
  readonly leaders?: readonly [before: string, after: string];
  /** The nodes whose status has declared them standbys. */
  readonly standbys?: string;
  readonly writes?: number;
  readonly failure?: 'fail' | 'info';
  readonly test?: Partial<RunStart>;
}

/** The nodes that the runner asks about. */
function doubted({
  serving,
  leaders,
  standbys = '',
  writes = 3,
  failure = 'fail',
  test,
}: Cluster): string | undefined {
  const { view, run, at } = recordedView(test);
  const write = (half: 0 | 1): void => {
    if (leaders !== undefined) at(10 * half).note({ kind: 'leader', description: '', node: leaders[half] });
    const recorder = at(1 + 10 * half);
    for (const [process, node] of run.nodes.flatMap((one) => Array<string>(writes).fill(one)).entries()) {
      recorder.invoke(100 * half + process, { f: 'write', key: '', value: 1 }, node);
      recorder.complete(100 * half + process, { type: serving[half].includes(node) ? 'ok' : failure });
    }
  };
  write(0);
  at(5).startFault(faultOf({}));
  at(6).stopFault(faultOf({}));
  write(1);
  const end = {
    events: 0,
    nemeses: [],
    minOperations: 0,
    succeeded: 0,
    troubles: [],
    troubleCodes: [],
    wasStopped: false,
  };
  at(20).note({
    kind: 'phase',
    description: '',
    phase: 'end',
    end: { ...end, standbys: standbys.split(' ') },
  });
  return assumptionOfStandbys(view)[0]?.message.split(' failed ')[0];
}

it.each<[string, Cluster, string | undefined]>([
  ['one of three equal nodes never serves', { serving: ['n1 n2', 'n1 n2'] }, 'n3'],
  ['it serves later', { serving: ['n1 n2', 'n1 n2 n3'] }, undefined],
  ['it gets few requests, and refuses them', { serving: ['n1 n2', 'n1 n2'], writes: 1 }, undefined],
  ['it gets few requests, and hangs', { serving: ['n1 n2', 'n1 n2'], writes: 1, failure: 'info' }, 'n3'],
  ['only the leader serves', { serving: ['n1', 'n1'], leaders: ['n1', 'n1'] }, 'n2, n3'],
  [
    'the followers are declared',
    { serving: ['n1', 'n2'], leaders: ['n1', 'n2'], standbys: 'n1 n2 n3' },
    undefined,
  ],
  [
    'a follower serves only once it leads',
    { serving: ['n1', 'n2'], leaders: ['n1', 'n2'], standbys: 'n3' },
    'n2',
  ],
  ['the followers were slow to start', { serving: ['n1', 'n1 n2 n3'], leaders: ['n1', 'n2'] }, undefined],
  ['only one node serves, and none is known to lead', { serving: ['n1', 'n1'] }, 'n2, n3'],
  ['another follower serves', { serving: ['n1 n2', 'n1 n2'], leaders: ['n1', 'n1'] }, 'n3'],
  ['that follower leads later', { serving: ['n1 n2', 'n1 n2'], leaders: ['n1', 'n2'] }, 'n3'],
  [
    'the first leader never serves',
    { serving: ['', 'n2'], leaders: ['n1', 'n2'], standbys: 'n1 n2 n3' },
    'n1',
  ],
  [
    'an earlier release stored the run',
    { serving: ['n1', 'n1'], test: { demandsService: false } },
    undefined,
  ],
])('a node that fails every request must be known to be a standby: %s', (_, cluster, nodes) => {
  expect(doubted(cluster)).toBe(nodes);
});
