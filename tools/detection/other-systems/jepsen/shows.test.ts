import { expect, it } from 'vitest';

import type { Results } from '../../../../packages/chaos/src/runner/verdict/results.ts';
import { shows } from './shows.ts';

it('a run shows a finding only if it has the expected kind of violation', () => {
  const results = {
    verdict: 'invalid',
    rules: [{ name: 'crashes', verdict: 'invalid' }],
    checks: [{ name: 'set', verdict: 'invalid', counts: { lost: 0, unexpected: 2 } }],
  } as unknown as Results;
  const anomalies = ['lost', 'unexpected', 'nonlinearizable', 'isolation'] as const;
  expect(anomalies.filter((anomaly) => shows(results, anomaly))).toEqual(['unexpected']);
});
