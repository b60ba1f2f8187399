import { expect, it } from 'vitest';

import type { Topology } from '../history/event.ts';
import type { Completion } from '../history/recorder.ts';
import type { RunStart } from '../history/run-notes.ts';
import { assumptionOfTolerance, judgeAvailability, remarkOnOutages } from '../verdict/rules/availability.ts';
import { listRecoveries } from '../verdict/timeline.ts';
import { faultOf, recordedView } from './view-of.test.support.ts';

const NODES = ['n1', 'n2', 'n3'];
const [TAKEN, REFUSED, FAILED] = [
  { type: 'ok', value: true },
  { type: 'ok', value: false },
  { type: 'fail' },
] as const;
const SEQUENCE = ['cuts-links', 'restarts', 'interrupts-recovery'] as const;

const isolated = (node: string): Topology['cut'] =>
  NODES.filter((other) => other !== node).flatMap((other) => [
    [node, other] as const,
    [other, node] as const,
  ]);

const TOLERATES_ONE: Partial<RunStart> = { tolerates: 1 };

/**
 * Plays the steps within one fault, each for the given number of seconds. Every second, a write goes through n1. The
 * writes end with the `outcomes` in rotation.
 */
function play(
  steps: readonly (readonly [seconds: number, topology: Partial<Topology>])[],
  {
    outcomes = [FAILED] as readonly Completion[],
    fault = faultOf({ nodes: NODES, effects: SEQUENCE }),
    electionTimeoutMs = 0,
    test = TOLERATES_ONE,
  } = {},
) {
  const { view, run, at } = recordedView({ ...test, refusals: { swap: false }, electionTimeoutMs });
  let second = 0;
  const write = (outcome: Completion): void => {
    at(second).invoke(0, { f: 'swap', key: '', value: 1 }, 'n1');
    at(++second).complete(0, outcome);
  };
  at(0).note({
    kind: 'topology',
    description: '',
    topology: { nodes: NODES, stopped: [], paused: [], cut: [] },
  });
  write(TAKEN);
  at(second).startFault(fault);
  for (const [seconds, change] of steps) {
    const topology = { nodes: NODES, stopped: [], paused: [], cut: [], ...change };
    at(second).note({ kind: 'topology', description: '', topology });
    for (let count = 0; count < seconds; count++)
      write(outcomes[count] ?? outcomes[count % outcomes.length] ?? FAILED);
  }
  at(second).stopFault(fault);
  write(TAKEN);
  return { view, run };
}

function judge(...given: Parameters<typeof play>): { verdict: string | undefined; isRemarked: boolean } {
  const { view, run } = play(...given);
  return { verdict: judgeAvailability(view, run)?.verdict, isRemarked: remarkOnOutages(view).length > 0 };
}

it.each([
  ['one node is cut off', [[12, { cut: isolated('n3') }]], 'invalid', false],
  [
    'one of the two remaining members is paused',
    [[12, { nodes: ['n1', 'n2'], paused: ['n2'] }]],
    'valid',
    false,
  ],
  ['one node is paused', [[12, { paused: ['n2'] }]], 'invalid', false],
  [
    'another node was cut off before',
    [
      [1, { cut: isolated('n2') }],
      [12, { cut: isolated('n3') }],
    ],
    'invalid',
    false,
  ],
  [
    'no failover completes, but none has had its time',
    [
      [4, { cut: isolated('n2') }],
      [4, { cut: isolated('n3') }],
      [4, { cut: isolated('n2') }],
      [0, {}],
    ],
    'unknown',
    true,
  ],
  [
    'one node comes and goes',
    Array.from({ length: 12 }, (_, at) => [1, { cut: at % 2 === 0 ? isolated('n3') : [] }] as const),
    'invalid',
    false,
  ],
  ['no node has failed', [[12, {}]], 'invalid', false],
  [
    'a majority was away before one node',
    [
      [1, { paused: ['n2', 'n3'] }],
      [3, { paused: ['n3'] }],
      [9, {}],
    ],
    'valid',
    true,
  ],
  ['no majority is connected', [[12, { cut: isolated('n3'), paused: ['n2'] }]], 'valid', false],
  ['a single link is cut', [[12, { cut: [['n2', 'n3']] }]], 'invalid', false],
  ['the only client is at one end of a cut link', [[12, { cut: [['n1', 'n3']] }]], 'valid', false],
  [
    'one node is down and a link between the others is cut',
    [[12, { stopped: ['n2'], cut: [['n1', 'n3']] }]],
    'valid',
    false,
  ],
  [
    'a second node may still be starting',
    [
      [1, { stopped: ['n2'] }],
      [12, { cut: isolated('n3') }],
    ],
    'valid',
    true,
  ],
  [
    'all nodes are back',
    [
      [1, { stopped: NODES }],
      [12, {}],
    ],
    'valid',
    true,
  ],
] as const)(
  'the rule availability judges a period without writes during a fault sequence: %s',
  (_, steps, verdict, isRemarked) => {
    expect(judge(steps)).toEqual({ verdict, isRemarked });
  },
);

it('refused writes neither end an outage nor count as one', () => {
  const steps = [[12, { stopped: ['n3'] }]] as const;
  expect(judge(steps, { outcomes: [REFUSED, FAILED] }).verdict).toBe('invalid');
  expect(
    judge(steps, { outcomes: [FAILED, FAILED, FAILED, ...Array<Completion>(9).fill(REFUSED)] }).verdict,
  ).toBe('valid');
});

it('a fault that stops its node counts as a node failure, but a fault that moves clocks does not', () => {
  expect(judge([[12, {}]], { fault: faultOf({ nodes: ['n3'], effects: ['stops'] }) }).verdict).toBe(
    'invalid',
  );
  const clock = faultOf({ nodes: ['n3'], effects: ['cuts-links', 'moves-clocks'] });
  expect(judge([[12, { cut: isolated('n3') }]], { fault: clock })).toEqual({
    verdict: 'valid',
    isRemarked: true,
  });
});

/** After a write at the start, three writes begin at `from` and are not answered, while one node is paused. */
function hang(from: number): ReturnType<typeof recordedView> {
  const recorded = recordedView({ tolerates: 1 });
  const { at } = recorded;
  at(0).invoke(0, { f: 'write', key: '', value: 1 }, 'n1');
  at(0).complete(0, TAKEN);
  at(1).startFault(faultOf({ nodes: ['n3'], effects: ['pauses'] }));
  for (const process of [0, 1, 2]) at(from).invoke(process, { f: 'write', key: '', value: 1 }, 'n1');
  return recorded;
}

it.each([
  [2, 'invalid'],
  [11, 'valid'],
])(
  'the time that writes hang counts towards an outage even if they succeed in the end (hanging from second %i)',
  (from, verdict) => {
    const { view, run, at } = hang(from);
    for (const process of [0, 1, 2]) at(14).complete(process, TAKEN);
    expect(judgeAvailability(view, run)?.verdict).toBe(verdict);
  },
);

it('an outage is judged while it is still going on', () => {
  const { view, run, at } = hang(2);
  const verdictAt = (second: number): string | undefined => {
    at(second).note({ kind: 'leader', description: '', node: 'n1' });
    return judgeAvailability(view, run)?.verdict;
  };
  expect([verdictAt(11), verdictAt(13)]).toEqual(['unknown', 'invalid']);
});

it('a period without writes gets no remark if an election may take that long', () => {
  const isRemarked = (electionTimeoutMs: number): boolean =>
    judge([[6, { cut: isolated('n3') }]], { electionTimeoutMs }).isRemarked;
  expect([isRemarked(1000), isRemarked(2000)]).toEqual([true, false]);
});

const SHORT_ABSENCES = [
  [3, { paused: ['n3'] }],
  [3, { paused: ['n2'] }],
  [0, {}],
] as const;

it('short faults leave `tolerates` in doubt, unless the system has served without the same nodes', () => {
  expect(judge(SHORT_ABSENCES).verdict).toBe('unknown');
  const outcomes = [FAILED, FAILED, FAILED, TAKEN];
  const served = [[4, { paused: ['n2'] }], [4, { paused: ['n3'] }], ...SHORT_ABSENCES] as const;
  expect(judge(served, { outcomes }).verdict).toBe('valid');
});

it('`tolerates: 0` allows an outage while a node is down, but not while nothing is wrong', () => {
  const test = { tolerates: 0 };
  expect(judge([[12, { paused: ['n3'] }]], { test })).toEqual({ verdict: 'valid', isRemarked: true });
  expect(judge([[12, {}]], { test }).verdict).toBe('invalid');
});

it.each([
  ['a node is down', [[6, { stopped: ['n3'] }]], {}, true],
  ['a link is cut', [[6, { cut: [['n2', 'n3']] }]], {}, true],
  ['the outage is short', [[3, { stopped: ['n3'] }]], {}, false],
  ['a majority is down', [[12, { stopped: ['n2', 'n3'] }]], {}, false],
  ['the test tolerates nothing', [[6, { stopped: ['n3'] }]], { tolerates: 0 }, false],
  ['the test waives liveness', [[6, { stopped: ['n3'] }]], { waived: ['liveness'] }, false],
  ['an earlier release stored the run', [[6, { stopped: ['n3'] }]], { demandsService: false }, false],
] as const)('an outage raises the question of `tolerates` or not: %s', (_, steps, test, isAsked) => {
  expect(assumptionOfTolerance(play(steps, { test }).view)).toHaveLength(Number(isAsked));
});

it.each([
  [1, [[12, { cut: [['n2', 'n3']] }]], 'valid'],
  [1, SHORT_ABSENCES, 'valid'],
  [1, [[12, { paused: ['n3'] }]], 'invalid'],
  [0, [[12, {}]], undefined],
] as const)('a run of an earlier release keeps its verdict (%#)', (tolerates, steps, verdict) => {
  expect(judge(steps, { test: { tolerates, demandsService: false } }).verdict).toBe(verdict);
});

it('an outage is put down to a kill, and not to the delay that outlasts the kill', () => {
  const { view, at } = recordedView({ nodes: ['api', 'db'] });
  const services = ['api', 'db'].map((name) => ({ name, nodes: [name], hasClients: name === 'api' }));
  const delay = faultOf({ nodes: ['db'], effects: ['degrades-links'], description: 'a delay of 50 ms' });
  const kill = faultOf({ id: 'f2', nodes: ['db'], effects: ['stops'], description: 'db killed' });
  at(0).note({ kind: 'services', description: '', application: { services, dependencies: [] } });
  at(1).startFault(delay);
  at(2).startFault(kill);
  at(3).stopFault(kill);
  for (let second = 3; second <= 20; second++) {
    if (second === 4) at(second).stopFault(delay);
    at(second).invoke(0, { f: 'write', key: '', value: 1 }, 'api');
    at(second + 1).complete(0, second === 20 ? TAKEN : FAILED);
  }
  expect(assumptionOfTolerance(view)[0]?.message).toMatch(/ after db killed\.$/);
  expect(listRecoveries(view, false).map(({ faultId }) => faultId)).toEqual(['f2']);
});
