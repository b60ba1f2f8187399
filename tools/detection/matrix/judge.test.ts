import { describe, expect, it } from 'vitest';

import { WORKLOADS } from './defects.ts';
import { judge, type Cell } from './judge.ts';
import { planTrials, type Selection } from './plan-trials.ts';
import { formatTable } from './table.ts';
import { clusterOf, expectedOf, NODES, type TrialResult, type Variant } from './trial.ts';

const SET: Omit<Selection, 'variants'> = {
  workloads: ['set'],
  nodes: NODES,
  seeds: 10,
  firstSeed: 1,
  status: 'alternate',
};

/** The cells of a variant whose first runs end as `first` says, and all others as expected. */
function cellsOf(variant: Variant, ...first: TrialResult['verdict'][]): Cell[] {
  const trials = planTrials({ ...SET, variants: [variant] });
  return judge(trials.map((trial, at) => ({ trial, verdict: first[at] ?? expectedOf(trial), reasons: [] })));
}

const passes = (cells: readonly Cell[]): boolean[] => cells.map((cell) => cell.passes);

describe('the plan', () => {
  it('has a defect on each node, with and without status, under the workloads that it breaks', () => {
    const trials = planTrials({ ...SET, variants: ['locks-expire'], workloads: WORKLOADS });
    expect(trials).toHaveLength(30);
    expect(new Set(trials.map(({ workload }) => workload))).toEqual(new Set(['lock']));
    expect(new Set(trials.map(({ node, hasStatus }) => `${node} ${hasStatus}`)).size).toBe(6);
  });

  it('makes the defective node the primary only for a defect of the primary', () => {
    expect(clusterOf({ variant: 'forgets-on-restart', node: 'n3' }).primary).toBe('n3');
    expect(clusterOf({ variant: 'stale-replica', node: 'n3' }).primary).toBe('n1');
  });
});

describe('a cell', () => {
  it('of a defect may miss one seed of ten on each node', () => {
    expect(passes(cellsOf('two-primaries', 'valid'))).toEqual([true, true, true]);
    expect(passes(cellsOf('two-primaries', 'valid', 'unknown'))).toEqual([false, true, true]);
  });

  it('of the correct server may be unknown on one seed of twenty', () => {
    expect(passes(cellsOf('correct', 'unknown'))).toEqual([true]);
    expect(passes(cellsOf('correct', 'unknown', 'unknown'))).toEqual([false]);
  });

  it.each(['invalid', 'error'] as const)('of the correct server fails at one %s', (verdict) => {
    expect(passes(cellsOf('correct', verdict))).toEqual([false]);
  });

  it('is marked in the table if it fails', () => {
    const table = formatTable([...cellsOf('correct'), ...cellsOf('two-primaries', 'valid', 'valid')]);
    expect(table.split('\n')).toEqual(['               set', 'correct        20', 'two-primaries  8/10/10!']);
  });
});
