import { expect, it } from 'vitest';

import { findMatch, queryForKey, rowsOfLog } from './log-rows.ts';

function linesWithKey(key: string, lines: readonly string[]): string[] {
  const rows = rowsOfLog({ node: 'n1', bytes: 0, lines: lines.map((line) => [0, line]) });
  return lines.filter((line) => findMatch(line, queryForKey(key, rows)) >= 0);
}

it('finds a key that is a number only where the log calls it a key', () => {
  const named = ['{"term":2,"key":2}', "'key': 2,", 'Key=2'];
  expect(linesWithKey('2', [...named, "'value': 2", 'key 21, term 2'])).toEqual(named);
});

it('finds any other key, and a number that the log never calls a key, wherever it appears', () => {
  expect(linesWithKey('k2', ['key=k2', 'put k2'])).toEqual(['key=k2', 'put k2']);
  expect(linesWithKey('2', ['put 2', 'put 3'])).toEqual(['put 2']);
});
