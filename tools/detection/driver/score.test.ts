import { expect, it } from 'vitest';

import { formatTable, scoreAll } from './score.ts';
import type { Run, Subject } from './subject.ts';

const run = (): Promise<never> => Promise.reject(new Error('not run'));
const bug: Subject = {
  set: 'set',
  name: 'db',
  isCorrect: false,
  leastShare: 0.8,
  limitSeconds: 180,
  seeds: 5,
  run,
};
const twin: Subject = { set: 'set', name: 'db twin', isCorrect: true, leastShare: 0.95, seeds: 20, run };
const found: Run = { subject: bug, seed: 1, verdict: 'invalid', isCaught: true, seconds: 30 };
const missed: Run = { ...found, isCaught: false };
const valid: Run = { ...missed, subject: twin, verdict: 'valid' };

it.each<[string, boolean, Run[]]>([
  ['one miss in five', true, [found, missed]],
  ['two misses in five', false, [missed, missed]],
  ['a miss and a late run', false, [missed, { ...found, seconds: 181 }]],
  ['a run without a verdict', false, [found, { ...missed, verdict: 'error' }]],
])('the scoring decides whether a bug counts as detected: %s (%s)', (_, passes, others) => {
  expect(scoreAll([found, found, found, ...others])).toMatchObject([{ passes }]);
});

it.each<[Run['verdict'][], boolean]>([
  [['unknown'], true],
  [['unknown', 'unknown'], false],
  [['invalid'], false],
  [['error'], false],
])(
  'the scoring decides whether twenty runs of a correct system pass (verdicts other than valid: %j, passes: %s)',
  (verdicts, passes) => {
    const runs = Array.from({ length: 20 }, (_, at) => ({ ...valid, verdict: verdicts[at] ?? 'valid' }));
    expect(scoreAll(runs)).toMatchObject([{ passes }]);
  },
);

it('the table shows the median and the worst time that the runs needed to catch a bug', () => {
  const runs = [100, 20, 200, 40].map((seconds) => ({ ...found, seconds }));
  const table = formatTable(scoreAll([...runs, missed, valid]));
  expect(table).toMatch(/^db +3\/5 +70 s +200 s +FAILED$/m);
  expect(table).toMatch(/^set: correct +1\/1 +30 s +30 s$/m);
});
