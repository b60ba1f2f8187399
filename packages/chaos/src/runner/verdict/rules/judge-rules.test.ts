import { expect, it } from 'vitest';

import { Recorder } from '../../history/recorder.ts';
import { RunView } from '../../view/run-view.ts';
import { isRuleViolated } from './judge-rules.ts';

it.each([
  [['n1', 'n2'], 1, false],
  [['n1', 'n2'], 2, true],
  [['n1'], 1, true],
])(
  'the rules decide whether a crash after a total outage is a violation (nodes: %j, outages: %i, violation: %s)',
  (nodes, outages, expected) => {
    let time = 0n;
    const [recorder, view] = [new Recorder(null, () => ++time), new RunView()];
    recorder.subscribe((event) => view.observe(event));
    const run = {
      workload: 'set',
      reads: [],
      nodes,
      leadership: 'none',
      refusals: {},
      hasOwnGenerator: false,
      electionTimeoutMs: 0,
      recoveryMs: 1,
      waived: ['exposure'],
    } as const;
    recorder.note({ kind: 'phase', description: '', phase: 'set-up', run });
    recorder.note({ kind: 'phase', description: '', phase: 'main' });
    for (let at = 0; at < outages; at++) {
      const fault = {
        id: `f${at}`,
        kind: 'outage',
        nodes,
        description: '',
        status: 'installed',
        effects: ['stops'],
        reach: 'all',
      } as const;
      recorder.startFault(fault);
      recorder.stopFault(fault);
    }
    recorder.note({ kind: 'crash', node: 'n1', description: 'n1 exited' });
    expect(isRuleViolated(view)).toBe(expected);
  },
);
