import { nodeId, type LogPosition, type NodeInspection } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { advance, isBefore, markOf, NO_MARKS, parseMarks, replacedAt } from './commit-marks.ts';

const at = (term: number, index: number): LogPosition => ({ term, index }) as LogPosition;

/**
 * Inspects node a in a cluster of a, b and c. Its entries have the given terms, and the entries up to `base` are
 * compacted.
 */
function node(terms: readonly number[], view: object, base = 0): NodeInspection {
  const voters = configuration(['a', 'b', 'c'].map(nodeId));
  const last = terms.length;
  return {
    view: {
      id: 'a',
      term: terms.at(-1),
      commit: last,
      durable: last,
      configuration: voters,
      peers: [],
      ...view,
    },
    termAt: (index: number) => (index < base ? undefined : [0, ...terms][index]),
  } as unknown as NodeInspection;
}

describe('the commit marks of a member', () => {
  it('cover only entries that are both committed and durable', () => {
    const peers = [
      { id: 'b', match: 5 },
      { id: 'c', match: 2 },
    ];
    expect(advance(NO_MARKS, node([1, 1, 2, 2, 2], { commit: 4, durable: 3, peers }))).toEqual({
      committed: at(2, 3),
      terms: [at(1, 1), at(2, 3)],
      stored: { a: at(2, 3), b: at(2, 4), c: at(1, 2) },
    });
  });

  it('do not move back when a restart forgets the commit index, and adopt higher marks from a peer', () => {
    const marks = advance(NO_MARKS, node([1, 1, 1], { peers: [{ id: 'b', match: 3 }] }));
    const reported = { b: at(1, 2), c: at(1, 9), removed: at(1, 9) };
    expect(advance(marks, node([1, 1, 1], { commit: 0 }), reported)).toEqual({
      ...marks,
      stored: { a: at(1, 3), b: at(1, 3), c: at(1, 9) },
    });
  });

  it('record the start of each term in the log exactly once, and keep only the newest terms', () => {
    const first = advance(NO_MARKS, node([1, 1, 1, 3], {}, 2));
    expect(first.terms).toEqual([at(1, 2), at(3, 4)]);
    expect(advance(first, node([1, 1, 1, 3, 3, 4, 7], {})).terms).toEqual([
      at(1, 2),
      at(3, 4),
      at(4, 6),
      at(7, 7),
    ]);
    const many = advance(first, node([1, 1, 1, ...Array.from({ length: 99 }, (_, k) => 3 + k)], {}));
    expect([many.terms.length, many.terms.at(-1)]).toEqual([32, at(101, 102)]);
  });

  it('show that a later term has replaced committed entries', () => {
    const terms = [at(1, 1), at(2, 31)];
    expect(replacedAt(at(1, 31), terms)).toEqual(at(2, 31));
    for (const committed of [at(1, 30), at(2, 80), at(3, 80)])
      expect(replacedAt(committed, terms)).toBeUndefined();
  });

  it('do not treat a shorter log with a later term as a rollback', () => {
    expect([at(1, 79), at(1, 80), at(2, 31)].map((last) => isBefore(last, at(1, 80)))).toEqual([
      true,
      false,
      false,
    ]);
    expect(markOf({}, 'constructor')).toEqual(at(0, 0));
  });

  it('parse as null if the handshake has no marks, or malformed ones', () => {
    expect([undefined, '', '{}', 'null'].map(parseMarks)).toEqual([null, null, null, null]);
    expect(parseMarks(JSON.stringify(NO_MARKS))).toEqual(NO_MARKS);
  });
});
