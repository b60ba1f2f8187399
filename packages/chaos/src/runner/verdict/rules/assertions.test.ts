import { expect, it } from 'vitest';

import type { RunEnd } from '../../history/run-notes.ts';
import { RunView } from '../../view/run-view.ts';
import { describeLocation } from '../locate-violations.ts';
import { describeCoverage, judgeAssertions, locateAssertions } from './assertions.ts';

function endedWith(assertions: RunEnd['assertions']): RunView {
  const view = new RunView();
  view.end = { assertions } as RunEnd;
  return view;
}

it('does not apply to a run without assertions, and is undecided if a log may lack lines', () => {
  expect(judgeAssertions(endedWith(undefined))).toBeUndefined();
  const view = endedWith({ logs: { met: 0, unmet: [], losses: ['lost'] } });
  expect(judgeAssertions(view)).toMatchObject({ verdict: 'unknown', reason: 'lost' });
});

it('names the faults at the time of the line, and not at the time when the line was found', () => {
  const view = new RunView();
  const head = { index: 0, process: 'nemesis', type: 'info' } as const;
  for (const [id, from] of [
    ['early', 1e9],
    ['cause', 3e9],
    ['late', 5e9],
  ] as const) {
    const value = { id, kind: 'pause', nodes: ['n1'], description: id, status: 'installed' } as const;
    view.observe({ ...head, f: 'start', time: from, value });
    view.observe({ ...head, f: 'stop', time: from + 1e9, value });
  }
  for (const at of [3.5e9, 4.5e9])
    view.observe({ ...head, f: 'note', time: 9e9, value: { kind: 'assertion', description: 'x', at } });
  const [during, after] = locateAssertions(view).map(describeLocation);
  expect(during).toMatch(/^ Faults in force: cause at [^;]*$/);
  expect(after).not.toMatch(/in force|late/);
  expect(judgeAssertions(view)?.violations[1]?.sentence).toContain('no fault in force');
});

it('lists a bounded number of the assertions that were not met', () => {
  const unmet = Array.from({ length: 500 }, (_, at) => `a${at}`);
  expect(describeCoverage(endedWith({ sdk: { met: 0, unmet, losses: [] } })).unmet).toHaveLength(21);
});
