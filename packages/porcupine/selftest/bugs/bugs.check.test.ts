import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { plant } from './bug.ts';
import { BUGS } from './bugs.ts';

const SRC = fileURLToPath(new URL('../../src', import.meta.url)).replace(/[\\/]$/, '');

describe('bugs planted in the checker', () => {
  it.each(BUGS)('$id still matches the source exactly once', (bug) => {
    const source = readFileSync(join(SRC, bug.edit.file), 'utf8');
    expect(plant(source, bug)).not.toBe(source);
  });

  it('have unique ids', () => {
    const ids = BUGS.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
  });

  it('cause an error if their place in the source is missing or ambiguous', () => {
    const bug = { id: 'bug', what: '', edit: { file: 'a.ts', find: 'x', replace: 'y' } };
    expect(plant('axb', bug)).toBe('ayb');
    expect(() => plant('abc', bug)).toThrow(/exactly once, found it 0 times/);
    expect(() => plant('xx', bug)).toThrow(/exactly once, found it 2 times/);
  });
});
