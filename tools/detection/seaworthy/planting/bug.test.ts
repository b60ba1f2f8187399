import { describe, expect, it } from 'vitest';

import { plant } from './bug.ts';

describe('a planted bug', () => {
  const edit = { file: 'a.ts', find: 'x', replace: 'y' };

  it('replaces the text that it finds', () => {
    expect(plant('axb', 'bug', [edit])).toBe('ayb');
  });

  it('throws when its text is missing or occurs twice', () => {
    expect(() => plant('abc', 'bug', [edit])).toThrow(/exactly once, found it 0 times/);
    expect(() => plant('xx', 'bug', [edit])).toThrow(/found it 2 times/);
  });
});
