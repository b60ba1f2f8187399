import { expect, it } from 'vitest';

import { findMatch, queryForKey, rowsOfLog } from './log-rows.ts';

function linesWithKey(key: string, lines: readonly string[]): string[] {
  const rows = rowsOfLog({ node: 'n1', bytes: 0, lines: lines.map((line) => [0, line]) });
  return lines.filter((line) => findMatch(line, queryForKey(key, rows)) >= 0);
}

it('the log search finds a numeric key only where the log labels it as a key', () => {
  const named = ['{"term":2,"key":2}', "'key': 2,", 'Key=2'];
  expect(linesWithKey('2', [...named, "'value': 2", 'key 21, term 2'])).toEqual(named);
});

it('the log search needs no label to find a non-numeric key, or a key that the log never labels', () => {
  expect(linesWithKey('k2', ['key=k2', 'put k2'])).toEqual(['key=k2', 'put k2']);
  expect(linesWithKey('2', ['put 2', 'put 3'])).toEqual(['put 2']);
});
