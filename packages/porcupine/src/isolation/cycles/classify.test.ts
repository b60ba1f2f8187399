import { describe, expect, it } from 'vitest';
import { checkIsolation } from '../check-isolation.ts';
import { readTransactions } from '../read/read-transactions.ts';

describe('a cycle with one rw edge', () => {
  it('violates causal consistency if all its other edges are wr edges', () => {
    const steps = [
      '[["w", "x", 1]]',
      '[["r", "x", 1], ["w", "y", 1]]',
      '[["r", "y", 1], ["r", "x", null]]',
    ].map((text): unknown => JSON.parse(text));
    const events = steps.map((value, process) => ({ process, type: 'ok', value }));
    const { anomalies } = checkIsolation(readTransactions(events, { model: 'rw-register' }), 'causal');
    expect(anomalies).toMatchObject([
      { name: 'causality violation', violates: ['snapshot-isolation', 'causal'] },
    ]);
  });
});
