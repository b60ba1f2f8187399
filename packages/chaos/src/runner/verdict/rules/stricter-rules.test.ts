import { expect, it } from 'vitest';

import type { CheckerViolation } from '../../checkers/checker.ts';
import type { RunEnd } from '../../history/run-notes.ts';
import { recordedView } from '../../view/view-of.test.support.ts';
import type { CheckReport } from '../results.ts';
import { remarkOnRate, remarkOnStricterRules } from './stricter-rules.ts';

function remarksOn(...reports: readonly CheckReport[]): string {
  const stricterThan = { tool: 'Maelstrom', rules: ['protocol', 'convergence'] } as const;
  const { view } = recordedView({ workload: 'txn-rw-register', stricterThan });
  return remarkOnStricterRules(view, reports).join('\n');
}

function invalid(name: string, more: Partial<CheckerViolation> = {}): CheckReport {
  return { name, verdict: 'invalid', violations: [{ sentence: '', ...more }] };
}

it('the remark on a stricter rule advises a waiver only if the waiver would change the verdict', () => {
  expect(remarksOn(invalid('protocol'))).toMatch(/stricter than Maelstrom.* add --waive protocol\.$/);
  expect(remarksOn(invalid('rw-register'), invalid('convergence'))).toBe(
    'The rule convergence is stricter than Maelstrom. With --waive convergence, the other reasons would remain.',
  );
  expect(remarksOn(invalid('crashes'))).toBe('');
});

it('the remark on stricter rules says which anomalies Maelstrom may miss', () => {
  expect(remarksOn(invalid('rw-register', { type: 'G0' }))).toMatch(
    /^Maelstrom may miss .* cannot be waived\.$/,
  );
  expect(remarksOn(invalid('rw-register', { type: 'G1a' }))).toBe('');
});

it.each([
  [50, /^The run reached only 5 of the requested 100 operations per second \(50 in 10/],
  [600, /^$/],
])(
  'a run gets a remark only if it falls far below its requested rate (%i operations in 10 s)',
  (count, remark) => {
    const { view, at } = recordedView({});
    view.invocations = count;
    at(10).note({ kind: 'phase', phase: 'quiet', description: 'quiet: ' });
    at(90).note({ kind: 'phase', phase: 'end', description: 'end: ', end: { ratePerSecond: 100 } as RunEnd });
    expect(remarkOnRate(view).join()).toMatch(remark);
  },
);
