import { describe, expect, it } from 'vitest';

import type { OperationEvent } from '../../../runner/history/event.ts';
import { ExactlyOnceCheck } from './exactly-once-check.ts';

type Answer = Pick<OperationEvent, 'type'> & Partial<OperationEvent>;

/** Compares an answer with a store that wrote `t` at revision 7. */
function compare(f: 'put' | 'cas', answer: Answer): void {
  const effects = new ExactlyOnceCheck();
  effects.written('t', 7);
  const call = {
    index: 0,
    time: 0,
    process: 1,
    f,
    key: 'k',
    value: f === 'cas' ? ([null, 't'] as const) : 't',
  };
  effects.compare([
    { ...call, type: 'invoke' },
    { ...call, index: 1, ...answer },
  ]);
}

describe('the effects of writes', () => {
  it('may be reported twice, but not applied twice', () => {
    const effects = new ExactlyOnceCheck();
    effects.written('v1', 3);
    effects.written('v1', 3);
    effects.written('v2', 4);
    expect(() => effects.written('v1', 5)).toThrow('took effect twice, at revisions 3 and 5');
  });

  it('are consistent with an answer that has their revision, no revision, or an unknown outcome', () => {
    for (const answer of [{ type: 'ok', revision: 7 }, { type: 'ok' }, { type: 'info' }] as const)
      expect(() => compare('put', answer)).not.toThrow();
    expect(() => compare('cas', { type: 'ok', value: true, revision: 7 })).not.toThrow();
  });

  it('contradict an answer that reports a different revision or a failure', () => {
    expect(() => compare('put', { type: 'ok', revision: 9 })).toThrow('was told revision 9');
    expect(() => compare('put', { type: 'fail', error: 'busy' })).toThrow('that it failed (busy)');
    expect(() => compare('cas', { type: 'ok', value: false })).toThrow('that the comparison failed');
  });
});
