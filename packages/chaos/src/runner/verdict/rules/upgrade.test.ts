import { describe, expect, it } from 'vitest';

import type { FaultRecord, NemesisEvent } from '../../history/event.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { RunView } from '../../view/run-view.ts';
import { describeUntestedVersions, judgeUpgrade } from './upgrade.ts';

/** Plays a course such as `00 10 kill 11`, in which a number has the index of each node's version. */
function viewOf(course: string): RunView {
  const view = new RunView();
  const record = (f: NemesisEvent['f'], value: NemesisEvent['value']): void => {
    const index = view.events.all;
    view.observe({ index, time: index, process: 'nemesis', type: 'info', f, value });
  };
  for (const [at, word] of course.split(' ').entries()) {
    const isStep = /^\d/.test(word);
    const effects = [isStep ? 'changes-version' : 'stops'] as const;
    const fault: FaultRecord = {
      id: `f${at}`,
      kind: word,
      effects,
      nodes: word === 'kill-n2' ? ['n2'] : ['n1'],
      description: word,
      status: 'installed',
    };
    const versions = word.split('').map((digit, node) => {
      const index = digit === '1' ? 1 : 0;
      return { node: `n${node + 1}`, name: `v${index + 1}`, index } as const;
    });
    if (at > 0) record('start', fault);
    if (isStep) record('note', { kind: 'versions', description: word, versions });
    if (at > 0) record('stop', fault);
  }
  return view;
}

const runOf = (upgrade: RunStart['upgrade'], ...waived: RunStart['waived']): RunStart =>
  ({ upgrade, waived }) as unknown as RunStart;

describe('the rule upgrade', () => {
  it.each([
    ['00 10 kill 11', 'one way', undefined],
    ['0 1 kill', 'one way', undefined],
    ['00 10 11 10 kill 00', 'and back', undefined],
    ['00 kill', 'one way', 'the run ended before the upgrade began'],
    ['00 10 kill', 'one way', 'the upgrade was not finished: n2 still ran v1'],
    ['00 10 kill', 'and back', 'the upgrade was not finished: n2 still ran v1'],
    ['00 10 kill 11 10', 'and back', 'the rollback was not finished: n1 still ran v2'],
    ['00 kill 10 11 kill', 'one way', 'no fault took effect while the versions were mixed'],
    ['0 kill 1', 'one way', 'no fault took effect after the upgrade'],
  ] as const)('judges %s, %s', (course, upgrade, reason) => {
    const result = judgeUpgrade(viewOf(course), runOf(upgrade));
    expect([result?.verdict, result?.reason?.split(';')[0]]).toEqual([reason ? 'unknown' : 'valid', reason]);
  });

  it('needs no fault if the test waives exposure, but still the whole upgrade', () => {
    expect(judgeUpgrade(viewOf('00 10 11'), runOf('one way', 'exposure'))?.verdict).toBe('valid');
    expect(judgeUpgrade(viewOf('00 10'), runOf('one way', 'exposure'))?.verdict).toBe('unknown');
  });

  it('lists it as untested if the faults hit only nodes of the first version', () => {
    expect(describeUntestedVersions(viewOf('00 10 kill-n2 11'), runOf('one way'))).toEqual([
      'faults on a node that ran the second version',
    ]);
  });

  it('lists a direction without faults, and data that was not read before the rollback, as untested', () => {
    expect(describeUntestedVersions(viewOf('00 10 kill 11 10 00'), runOf('and back'))).toEqual([
      expect.stringContaining('whether the second version keeps all data'),
      'faults during the rollback',
    ]);
  });
});
