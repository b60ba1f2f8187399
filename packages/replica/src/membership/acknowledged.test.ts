import { expect, it } from 'vitest';

import { formatLogState, lacks, parseLogState } from './acknowledged.ts';

const ACKNOWLEDGED = { term: 5, lastTerm: 5, lastIndex: 90 };

it.each([
  ['the same log', formatLogState(ACKNOWLEDGED), false],
  ['a longer log', '5 5/95', false],
  ['a log that a later leader truncated', '6 6/88', false],
  ['a release that reports no log state', undefined, false],
  ['a shorter log', '5 5/89', true],
  ['a longer log of an earlier term', '4 4/101', true],
  ['the current term, but a longer log whose end was since replaced', '5 4/101', true],
])(
  '`lacks` decides whether a node has lost acknowledged entries: %s, "%s" (%s)',
  (_what, reported, expected) => {
    expect(lacks(parseLogState(reported), ACKNOWLEDGED)).toBe(expected);
  },
);
