import { expect, it } from 'vitest';

import type { Results } from '../../../packages/chaos/src/runner/verdict/results.ts';
import type { Finding } from './findings.ts';
import { formatTable } from './format.ts';
import { type Run, score, shows } from './judge.ts';

const finding: Finding = { name: 'db', anomaly: 'lost', hasTwin: true };
const found: Run = {
  finding,
  seed: 1,
  isTwin: false,
  verdict: 'invalid',
  hasAnomaly: true,
  seconds: 30,
  reason: undefined,
  folder: '',
};
const missed: Run = { ...found, hasAnomaly: false };

it.each<[string, boolean, Run[]]>([
  ['one miss in five', true, [found, missed]],
  ['two misses in five', false, [missed, missed]],
  ['a miss and a late run', false, [missed, { ...found, seconds: 181 }]],
  ['a run without a verdict', false, [found, { ...missed, verdict: 'error' }]],
  ['an invalid twin', false, [{ ...missed, isTwin: true }]],
  ['an unknown twin', true, [{ ...missed, isTwin: true, verdict: 'unknown' }]],
])('a finding with %s passes: %s', (_, passes, others) => {
  expect(score(finding, [found, found, found, ...others]).passes).toBe(passes);
});

it('only the expected violation counts', () => {
  const results = {
    verdict: 'invalid',
    rules: [{ name: 'crashes', verdict: 'invalid' }],
    checks: [{ name: 'set', verdict: 'invalid', counts: { lost: 0, unexpected: 2 } }],
    linearizability: { verdict: 'valid' },
  } as unknown as Results;
  const anomalies = ['lost', 'unexpected', 'nonlinearizable', 'isolation'] as const;
  expect(anomalies.filter((anomaly) => shows(results, anomaly))).toEqual(['unexpected']);
});

it('the table has the median and the worst time of the runs that showed the anomaly', () => {
  const runs = [100, 20, 200, 40].map((seconds) => ({ ...found, seconds }));
  expect(formatTable([score(finding, [...runs, missed])])).toMatch(/db +3\/5 +70 s +200 s +- +FAILED/);
});
