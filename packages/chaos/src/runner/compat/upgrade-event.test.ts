import { expect, it } from 'vitest';

import type { FaultRecord, HistoryEvent } from '../history/event.ts';
import { RunView } from '../view/run-view.ts';
import { faultOf } from '../view/view-of.test.support.ts';
import { eventUpgrader } from './upgrade-event.ts';

const HEAD = { index: 0, time: 0, process: 'nemesis', type: 'info' } as const;

it.each<[string, Partial<FaultRecord>, Partial<FaultRecord>, FaultRecord['findings']]>([
  ['its start has measured', { measured: { noTraffic: true, undoMs: 1 } }, {}, { noTraffic: true }],
  ['its stop has measured', { measured: { goesPast: true } }, { measured: { undoMs: 1 } }, {}],
  ['it states', { findings: { goesPast: true } }, { measured: { successor: 'n2' } }, { goesPast: true }],
  ['nothing has', { measured: { undoMs: 1 } }, {}, undefined],
])('the event upgrader gives a stored fault the expected findings (case: %s)', (_, start, stop, findings) => {
  const [view, upgrade] = [new RunView(), eventUpgrader()];
  view.observe(upgrade({ ...HEAD, f: 'start', value: faultOf(start) }));
  view.observe(upgrade({ ...HEAD, f: 'stop', value: faultOf(stop) }));
  expect(view.faults.get('f1')?.findings).toEqual(findings);
});

it('the event upgrader derives the phase of an older note from its description', () => {
  const event: HistoryEvent = {
    ...HEAD,
    f: 'note',
    value: { kind: 'phase', description: 'quiet: no faults' },
  };
  expect(eventUpgrader()(event).value).toMatchObject({ phase: 'quiet' });
});
