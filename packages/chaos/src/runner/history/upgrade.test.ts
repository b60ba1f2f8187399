import { describe, expect, it } from 'vitest';

import { isRuleViolated } from '../verdict/rules/judge-rules.ts';
import { RunView } from '../view/run-view.ts';
import { faultOf, recordedView } from '../view/view-of.test.support.ts';
import type { FaultRecord, HistoryEvent } from './event.ts';
import { parseHistory } from './reader.ts';
import { upgradeHistory, upgradeRecord, upgradeResults } from './upgrade.ts';

const SECOND = 1e9;
const RUN = { workload: 'kv', reads: [], nodes: ['n1'], leadership: 'elected', recoveryMs: 1, waived: [] };

const ofNemesis = (f: string, value: object, time = 0): object => ({
  process: 'nemesis',
  type: 'info',
  f,
  value,
  time,
});
const note = (description: string, fields: object = {}): object =>
  ofNemesis('note', { kind: 'phase', description, ...fields });
const get = (fields: object): object[] => [
  { process: 0, type: 'invoke', f: 'get', key: 'k' },
  { process: 0, f: 'get', ...fields },
];

/** Reads the lines as a stored history, which also has one successful operation. */
function read(...lines: object[]): HistoryEvent[] {
  return parseHistory(
    lines
      .toSpliced(1, 0, ...get({ type: 'ok' }))
      .map((line) => JSON.stringify(line))
      .join('\n'),
  );
}

function viewOf(...lines: object[]): RunView {
  const view = new RunView();
  for (const event of read(...lines)) view.observe(event);
  return view;
}

describe('a history of an earlier release', () => {
  it.each<[string, Partial<FaultRecord>, Partial<FaultRecord>, FaultRecord['findings']]>([
    ['its start has measured', { measured: { noTraffic: true, undoMs: 1 } }, {}, { noTraffic: true }],
    ['its stop has measured', { measured: { goesPast: true } }, { measured: { undoMs: 1 } }, {}],
    ['it states', { findings: { goesPast: true } }, { measured: { successor: 'n2' } }, { goesPast: true }],
    ['nothing has', { measured: { undoMs: 1 } }, {}, undefined],
  ])('gives a fault its findings (case: %s)', (_, start, stop, findings) => {
    const view = viewOf(ofNemesis('start', faultOf(start)), ofNemesis('stop', faultOf(stop)));
    expect(view.faults.get('f1')?.findings).toEqual(findings);
  });

  it('gives a sequence the steps in its evidence, which end with the sequence', () => {
    const stop = faultOf({
      evidence: 'at 500 ms n1 paused; at 1 min 2 s n1 resumed',
      measured: { steps: 2 },
    });
    const view = viewOf(ofNemesis('start', faultOf({}), 3 * SECOND), ofNemesis('stop', stop, 64 * SECOND));
    expect(view.faults.get('f1')?.steps).toEqual([
      { time: 3.5 * SECOND, description: 'n1 paused' },
      { time: 64 * SECOND, description: 'n1 resumed' },
    ]);
  });

  it('gives a note the phase in its description', () => {
    expect(read(note('quiet: no faults'))[0]?.value).toMatchObject({ phase: 'quiet' });
  });

  it('gives a compacted read the revision in its error', () => {
    const error = 'compacted: revision 2 is compacted; history begins at 7';
    expect(read(note('main'), ...get({ type: 'fail', error })).at(-1)).toMatchObject({ since: 7 });
  });

  it('gets the fields that its first and last notes lack', () => {
    const troubles = ['the run was interrupted', 'a disk is full'];
    const end = { events: 5, nemeses: [], minOperations: 1, troubles, wasStopped: false };
    const view = viewOf(note('set-up:', { run: RUN }), ...get({ type: 'fail' }), note('end:', { end }));
    expect(view.run).toMatchObject({
      refusals: { cas: false },
      hasOwnGenerator: false,
      demandsService: false,
      electionTimeoutMs: 0,
    });
    expect(view.end).toMatchObject({ succeeded: 1, troubleCodes: ['interrupted', 'run_failed'] });
  });
});

it.each([
  ['needs_operator', 'before', 'not_recovered', true],
  ['needs_operator', 'after', 'not_recovered', false],
  ['reused_test', 'after', 'reused_test', true],
])('a run that ended with %s, and had a crash %s a total outage', (code, when, upgraded, isViolated) => {
  const outage = faultOf({ effects: ['stops'], reach: 'all' });
  const faults = [
    ['start', outage],
    ['stop', outage],
  ] as const;
  const note = (value: object) => ['note', { kind: 'phase', description: '', ...value }] as const;
  const crash = note({ kind: 'crash', node: 'n1' });
  const end = {
    events: 5,
    nemeses: [],
    minOperations: 0,
    troubles: ['why'],
    troubleCodes: [code],
    wasStopped: false,
  };
  const lines = [
    note({ phase: 'set-up', run: RUN }),
    note({ phase: 'main' }),
    ...(when === 'before' ? [crash, ...faults] : [...faults, crash]),
    note({ phase: 'end', end }),
  ].map(([f, value]) => JSON.stringify({ process: 'nemesis', type: 'info', f, value }));
  const read = JSON.stringify({ process: 0, type: 'invoke', f: 'read', key: 'k' });
  const view = new RunView();
  for (const event of parseHistory([read, ...lines].join('\n'))) view.observe(event);
  expect([view.end?.troubleCodes, isRuleViolated(view), view.events.all]).toEqual([
    [upgraded],
    isViolated,
    7,
  ]);
});

it('a history of this release stays as it is, whatever names its faults measure', () => {
  const recorder = recordedView().at(1);
  recorder.startFault(faultOf({ measured: { noTraffic: true, steps: 1 } }));
  expect([...upgradeHistory(recorder.events)]).toEqual(recorder.events);
});

it('the record of an earlier release requires only the injected kinds, and shows its outage as a caveat', () => {
  const record = { nemeses: ['kill', 'pause'], afterOutage: 'it needed an operator' };
  const faults = [faultOf({ kind: 'kill' }), faultOf({ kind: 'pause', status: 'skipped' })];
  expect(upgradeRecord(record, faults, undefined)).toMatchObject({
    nemeses: ['kill'],
    caveats: ['it needed an operator'],
  });
  expect(upgradeRecord({ ...record, demandsEveryKind: true }, faults, undefined).nemeses).toEqual(
    record.nemeses,
  );
});

it('the checks that had fields of their own in results.json are moved to `checks`', () => {
  const [valid, invalid] = [{ verdict: 'valid' }, { verdict: 'invalid' }];
  const today = {
    checks: [
      { name: 'linearizable', ...valid },
      { name: 'invariants', ...valid },
      { name: 'ordered keys', ...invalid },
    ],
  };
  const old = { linearizability: valid, invariants: valid, keys: invalid };
  expect(upgradeResults(old)).toEqual(today);
  expect(upgradeResults({ ...old, checks: today.checks.slice(0, 1) })).toEqual(today);
  expect(upgradeResults(today)).toEqual(today);
  expect(upgradeResults({ ...old, ...today })).toEqual(today);
});
