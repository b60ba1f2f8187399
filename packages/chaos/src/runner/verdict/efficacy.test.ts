import { describe, expect, it } from 'vitest';

import type { FaultWindow } from '../view/fault-windows.ts';
import { faultOf, recordedView } from '../view/view-of.test.support.ts';
import { findInconclusiveReasons } from './efficacy.ts';

/** The reasons for UNKNOWN of a run with one leader throughout, in which these faults were required. */
function unknownReasons(...faults: readonly (Partial<FaultWindow> & { kind: string })[]): string[] {
  const { view, at } = recordedView();
  const timed = faults.map(({ from = 1, to, ...fields }, id) => {
    return { from, to: to ?? 2, fault: faultOf({ id: `f${id}`, measured: { undoMs: 1 }, ...fields }) };
  });
  at(0).invoke(0, { f: 'add', key: '', value: 1 });
  at(0).complete(0, { type: 'ok' });
  for (let second = 1; second <= 4; second++)
    for (const { from, to, fault } of timed)
      if (second === from) at(second).startFault(fault);
      else if (second === to) at(second).stopFault(fault);
  const requirements = { nemeses: faults.map(({ kind }) => kind), minOperations: 0 };
  return findInconclusiveReasons(view, requirements, 1).map(({ message }) => message);
}

describe('the efficacy of faults', () => {
  it('requires an election after the leader was cut off, unless another fault may have prevented the election', () => {
    const cut = { kind: 'partition-leader' };
    expect(unknownReasons(cut, { kind: 'kill', from: 3, to: 4 })).toEqual([
      expect.stringContaining('no other leader'),
    ]);
    expect(unknownReasons(cut, { kind: 'kill' })).toEqual([]);
    expect(unknownReasons({ kind: 'slow-leader' })).toEqual([]);
  });

  it('does not count kill-all as the requested fault kill', () => {
    expect(unknownReasons({ kind: 'kill-all' }, { kind: 'kill', status: 'skipped' })).toEqual([
      'the requested fault kill never took effect: skipped',
    ]);
  });

  it('counts no partition as effective if traffic bypassed any partition', () => {
    const findings = { goesPast: true, bypassed: true };
    const bypassed = {
      kind: 'partition-one',
      status: 'indeterminate',
      reason: 'n1 dials n2',
      findings,
    } as const;
    expect(unknownReasons({ kind: 'partition-one' }, bypassed)).toEqual([
      'no partition counts, since n1 dials n2',
    ]);
  });

  it('says what to do about nodes that never talk to each other', () => {
    const findings = { goesPast: true, noTraffic: true };
    expect(unknownReasons({ kind: 'partition-one', status: 'indeterminate', findings }).join()).toContain(
      'leave out the partitions',
    );
  });
});
