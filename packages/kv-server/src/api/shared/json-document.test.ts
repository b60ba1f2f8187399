import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { readDocument, type JsonDocument } from './json-document.ts';

const now = (): Promise<void> => Promise.resolve();
const read = async (json: string): Promise<JsonDocument> => await readDocument(Buffer.from(json), now);
const LONG = 100_000;
const text = fc.string({
  unit: fc.oneof(
    fc.constantFrom('"', '\\', '\n', '\u0001', '/', 'ü', '€', '😀'),
    fc.string({ minLength: 1, maxLength: 1 }),
  ),
});

describe('a large JSON document', () => {
  it('may have at most 1,024 whitespace characters in a row', async () => {
    const withBlanks = (count: number): string => `["${'x'.repeat(LONG)}",${' '.repeat(count)}1]`;
    expect((await read(withBlanks(1_024))).root).toHaveLength(2);
    await expect(read(withBlanks(1_025))).rejects.toThrow('too much whitespace');
  });

  it('is parsed to the same value as with JSON.parse', async () => {
    const value = fc.jsonValue({ maxDepth: 3, stringUnit: 'grapheme' }).filter((each) => each !== undefined);
    await fc.assert(
      fc.property(value, text, fc.constantFrom(undefined, 2), async (short, word, spaces) => {
        const long = word.padEnd(100, 'x').repeat(200);
        const json = JSON.stringify({ short, long }, null, spaces);
        const escaped = json.replaceAll(
          /[^\0-~]/g,
          (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
        );
        for (const each of [json, escaped]) {
          const document = await read(each);
          const root = document.root as { short: unknown; long: string };
          const shown = JSON.stringify(root.short);
          // Strings of more than 64 bytes are replaced by placeholders.
          if (!shown.includes('\\ud800'))
            expect(shown).toBe(JSON.stringify(JSON.parse(JSON.stringify(short))));
          expect(Buffer.from(document.bytesOf('long', root.long, 'utf8')).toString()).toBe(long);
        }
      }),
      { numRuns: 60 },
    );
  });

  it('is read in steps', async () => {
    let steps = 0;
    const value = '\\u0041x\\n'.repeat(200_000);
    const document = await readDocument(Buffer.from(`{"value":"${value}"}`), () => {
      steps++;
      return now();
    });
    const { value: shown } = document.root as { value: string };
    expect(Buffer.from(document.bytesOf('value', shown, 'utf8')).toString()).toBe('Ax\n'.repeat(200_000));
    expect(steps).toBeGreaterThan(25);
  });

  it('may mix long base64 strings with long text strings', async () => {
    const bytes = Buffer.alloc(20_000, 255);
    const key = 'k'.repeat(99);
    const document = await read(JSON.stringify({ key, value: bytes.toString('base64'), encoding: 'base64' }));
    const root = document.root as Record<string, string>;
    expect(Buffer.from(document.bytesOf('key', root['key'] ?? '', 'utf8')).toString()).toBe(key);
    expect(Buffer.compare(document.bytesOf('value', root['value'] ?? '', 'base64'), bytes)).toBe(0);
    expect(() => document.bytesOf('key', root['key'] ?? '', 'base64')).toThrow('key is not valid base64');
  });

  it.each<[string, string, RegExp]>([
    ['brackets in brackets', '['.repeat(3_800_000), /nested deeper than 32/],
    ['brackets in a member', `{"value":${'['.repeat(3_800_000)}`, /nested deeper than 32/],
    ['many values', `[${'0,'.repeat(LONG)}0]`, /more than 16384 values/],
    ['a long name', `{"${'n'.repeat(LONG)}":""}`, /unknown fields/],
    ['much space', `{${' '.repeat(LONG)}}`, /too much whitespace/],
    ['something behind it', `{}{}${' '.repeat(LONG)}`, /after its end/],
    ['no end', `{"value":"${'x'.repeat(LONG)}`, /unterminated/],
    ['no comma', `{"value":"x" "encoding":"${'x'.repeat(LONG)}"}`, /expected ,/],
    ['a comma too many', `{"value":"${'x'.repeat(LONG)}",}`, /expected "/],
    ['no value', `{"value":}${' '.repeat(LONG)}`, /expected a value at byte 9/],
    ['a word', `{"value":undefined}${' '.repeat(LONG)}`, /expected a value/],
    ['a line break in a string', `{"value":"\n${'x'.repeat(LONG)}"}`, /unterminated/],
    ['an unknown escape', `{"value":"\\x${'x'.repeat(LONG)}"}`, /invalid escape sequence at byte 10/],
    ['half of a surrogate pair', `{"value":"\\ud83d${'x'.repeat(LONG)}"}`, /unpaired surrogate/],
  ])('with %s is refused after little work', async (_, json, message) => {
    let worked = 0;
    const throttle = async (bytes: number): Promise<void> => void (worked += bytes);
    await expect(readDocument(Buffer.from(json), throttle)).rejects.toThrow(message);
    expect(worked).toBeLessThan(2_000_000);
  });

  it('that is not UTF-8 is refused', async () => {
    const json = Buffer.from(`{"value":"\xff${'x'.repeat(LONG)}"}`, 'latin1');
    await expect(readDocument(json, now)).rejects.toThrow('UTF-8');
  });
});
