import { expect, it } from 'vitest';

import { describeLocation, locateMoment } from './locate-violations.ts';

const kill = {
  id: 'f1',
  kind: 'kill',
  nodes: ['queue'],
  description: 'queue killed',
  status: 'installed',
  measured: { injectMs: 700 },
  from: 5e9,
  to: 8e9,
} as const;

it('names the fault that was being injected when a node crashed, and none that came later', () => {
  expect(describeLocation(locateMoment(4.5e9, [kill]))).toContain('after: queue killed');
  expect(describeLocation(locateMoment(4.2e9, [kill]))).toBe('');
});
