import { describe, expect, it } from 'vitest';

import {
  begin,
  descends,
  formatIncarnations,
  NO_STARTS,
  parseIncarnations,
  latestIncarnation,
  type IncarnationHistory,
} from './incarnation-history.ts';

const start = (number: number): string => number.toString(16).padStart(8, '0');

function after(count: number, incarnations: IncarnationHistory = NO_STARTS, from = 1): IncarnationHistory {
  let now = incarnations;
  for (let number = from; number < from + count; number++) now = begin(now, start(number));
  return now;
}

describe('an incarnation history', () => {
  it('shows whether a directory descends from the incarnation that a peer has seen', () => {
    const seen = latestIncarnation(after(5));
    expect(descends(after(5), seen), 'the same start').toBe(true);
    expect(descends(after(7), seen), 'later ones').toBe(true);
    expect(descends(after(4), seen), 'an earlier state').toBe(false);
    expect(descends(after(3, after(4), 100), seen), 'what was made of an earlier state').toBe(false);
    expect(descends(after(1, after(4), 100), seen), 'a copy that started as often').toBe(false);
  });

  it('accepts a node whose history no longer reaches back to the incarnation that a peer last saw', () => {
    expect(descends(after(33), latestIncarnation(after(1)))).toBe(true);
    expect(descends(after(32), latestIncarnation(after(1)))).toBe(true);
    expect(descends(after(32, NO_STARTS, 100), latestIncarnation(after(1))), 'as far as it is').toBe(false);
  });

  it('round-trips as text', () => {
    for (const incarnations of [after(1), after(3), after(40)])
      expect(parseIncarnations(formatIncarnations(incarnations))).toEqual(incarnations);
    for (const text of [
      '',
      '1',
      '1:',
      'x:00000001',
      '1:00000001,00000002',
      '0:00000001',
      '1:0000001g',
      '-1:00000001',
    ])
      expect(parseIncarnations(text), text).toBeNull();
  });
});
