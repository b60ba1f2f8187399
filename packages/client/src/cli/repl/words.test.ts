import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { splitWords } from './words.ts';

describe('splitWords', () => {
  it.each([
    ['', []],
    ['  put  k\tv ', ['put', 'k', 'v']],
    ['put k "hello, world"', ['put', 'k', 'hello, world']],
    [`put k 'a "b" \\n'`, ['put', 'k', 'a "b" \\n']],
    ['put k "a\\n\\t\\"\\\\"', ['put', 'k', 'a\n\t"\\']],
    ['put k ""', ['put', 'k', '']],
    [`a"b c"'d e'f`, ['ab cd ef']],
    ['a\\ b', ['a b']],
    ['put j {"a":1}', ['put', 'j', '{"a":1}']],
    [
      `put j [{"a": "it's \\"}\\n"}, 1.10] --previous`,
      ['put', 'j', `[{"a": "it's \\"}\\n"}, 1.10]`, '--previous'],
    ],
    ['put j {\\"a\\":1}', ['put', 'j', '{"a":1}']],
    ['put {a b}', ['put', '{a', 'b}']],
    ['put p C:\\temp\\new', ['put', 'p', 'C:\\temp\\new']],
    ['put p "C:\\\\temp"', ['put', 'p', 'C:\\temp']],
    ['put k 5\u00a0km', ['put', 'k', '5\u00a0km']],
  ])('splits %j into %j', (line, words) => {
    expect(splitWords(line)).toEqual(words);
  });

  it.each([
    ['put "k', 'unclosed'],
    ["put 'k", 'unclosed'],
    ['put "k\\', 'unclosed'],
    ['put k\\', 'backslash at the end'],
    ['put "\\q"', '\\q is not supported'],
    ['put j {a:"b"}', 'quotation marks of'],
    ['put j "{"a":1}"', 'quotation marks of'],
    ['put p \\\\host\\share', 'backslashes of'],
    ['put p "C:\\temp\\new"', 'Windows path'],
  ])('refuses %j', (line, message) => {
    expect(() => splitWords(line)).toThrow(message);
  });

  it.each([
    ['name="x"', 1],
    ['a\\\\b', 1],
    [`'it''s' "a ""b"" c"`, 2],
    [String.raw`"\\host\temp" ".\temp" "path=C:\temp" "D:\\a\new" "%HOME%\temp"`, 5],
    [String.raw`"a\tb\n" "path=C:\\temp" "note:\nb" '.\temp' '' ""`, 0],
    [`--note="a b" 'it'\\''s' "a b" a\\ b`, 0],
  ])('warns of suspicious quoting or escapes: %j (warnings: %d)', (line, count) => {
    const warnings: string[] = [];
    splitWords(line, (message) => warnings.push(message));
    expect(warnings).toHaveLength(count);
  });

  it('returns the original words from a line in which each word is quoted', async () => {
    const quote = (word: string): string => `'${word.replaceAll("'", `'"'"'`)}'`;
    await fc.assert(
      fc.property(fc.array(fc.string()), (words) => {
        expect(splitWords(words.map(quote).join(' '))).toEqual(words);
      }),
    );
  });
});
