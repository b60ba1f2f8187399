import { describe, expect, it } from 'vitest';

import { findInconclusiveReasons } from './efficacy.ts';
import type { Results } from './results.ts';

type Window = Results['faults']['windows'][number];

/** The doubts about a run with one leader throughout, in which these faults were required. */
function doubts(...faults: readonly (Partial<Window> & { kind: string })[]): string[] {
  const usual = {
    id: '',
    nodes: [],
    description: '',
    status: 'installed',
    from: 1,
    to: 2,
    measured: { undoMs: 1 },
  } as const;
  const results = {
    operations: { ok: 1, fail: 0, info: 0, byFunction: {} },
    reigns: [],
    elections: 1,
    faults: {
      installed: 1,
      skipped: 0,
      indeterminate: 0,
      windows: faults.map((fault) => ({ ...usual, ...fault })),
    },
  };
  return findInconclusiveReasons(
    results,
    { nemeses: faults.map(({ kind }) => kind), minOperations: 0 },
    () => undefined,
  ).map(({ message }) => message);
}

describe('the efficacy of faults', () => {
  it('needs an election after the leader was cut off, unless another fault may have prevented it', () => {
    const cut = { kind: 'partition-leader' };
    expect(doubts(cut, { kind: 'kill', from: 3, to: 4 })).toEqual([
      expect.stringContaining('no other leader'),
    ]);
    expect(doubts(cut, { kind: 'kill' })).toEqual([]);
    expect(doubts({ kind: 'slow-leader' })).toEqual([]);
  });

  it('does not take kill-all for a kill', () => {
    expect(doubts({ kind: 'kill-all' }, { kind: 'kill', status: 'skipped' })).toEqual([
      'the requested fault kill never took effect: skipped',
    ]);
  });

  it('counts no partition if one of them was bypassed', () => {
    const measured = { goesPast: true, bypassed: true };
    const bypassed = {
      kind: 'partition-one',
      status: 'indeterminate',
      reason: 'n1 dials n2',
      measured,
    } as const;
    expect(doubts({ kind: 'partition-one' }, bypassed)).toEqual(['no partition counts, since n1 dials n2']);
  });

  it('says what to do about nodes that never talk to each other', () => {
    const measured = { goesPast: true, noTraffic: true };
    expect(doubts({ kind: 'partition-one', status: 'indeterminate', measured }).join()).toContain(
      'leave out the partitions',
    );
  });
});
