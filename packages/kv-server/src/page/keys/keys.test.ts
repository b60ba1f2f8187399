import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { decode, encode, isUtf8, type Bytes } from './bytes.ts';
import { compareLines, folded } from './compare.ts';
import { converted, draftOf, valueOf } from './draft.ts';
import { keyText, readKeyText, spell } from './escapes.ts';
import { PAGE_ROWS, readListing, type ListRequest, type Listing } from './listing.ts';
import { readLine, typed } from './prompt-line.ts';
import { within, type RangeReader } from './readable.ts';
import { Sizes } from './sizes.ts';
import type { Item, Reader } from './store.ts';
import { describeValue, indentedJson } from './value-forms.ts';
import { revisionAfter } from './versions.ts';

const RUNS = { numRuns: 300 };
const TEXTS = [
  'a',
  'n',
  'x41',
  ' ',
  '\t',
  '\\',
  '"',
  "'",
  'é',
  '😀',
  '\ufeff',
  '\u202e',
  '\u00a0',
  '\u{e0041}',
];
const PLAIN = TEXTS.map(encode);
const valuesOf = (...parts: readonly Bytes[]): fc.Arbitrary<Bytes> =>
  fc.array(fc.constantFrom(...parts), { maxLength: 12 }).map((all) => all.join(''));
const anyValue = fc.oneof(
  valuesOf(...PLAIN, '\n'),
  valuesOf(...PLAIN, '\r\n'),
  valuesOf(...PLAIN, '\n', '\r\n', '\r', '\0', '\xff', '\xc3', '\xed\xa0\x80', '\xc0\x80'),
);
/** Normalizes line ends as a `textarea` does. */
const inTextarea = (text: string): string => text.replaceAll(/\r\n?/g, '\n');

describe('the editor', () => {
  it('changes only what was typed', async () => {
    await fc.assert(
      fc.property(anyValue, anyValue, (left, right) => {
        const draft = draftOf(`${left}<old>${right}`);
        const text = inTextarea(draft.text);
        expect(valueOf({ ...draft, text })).toBe(`${left}<old>${right}`);
        expect(valueOf({ ...draft, text: text.replace('<old>', 'ü') })).toBe(`${left}\xc3\xbc${right}`);
        expect(valueOf(converted(draft, 'escaped'))).toBe(`${left}<old>${right}`);
      }),
      RUNS,
    );
  });

  it('gives a new line the same line ending as the other lines, and keeps a byte order mark at the start', () => {
    const draft = draftOf('\xef\xbb\xbfone\r\n');
    expect(valueOf({ ...draft, text: `zero\n${draft.text}` })).toBe('\xef\xbb\xbfzero\r\none\r\n');
  });

  it('refuses a value that it could not represent exactly', () => {
    expect(() => valueOf({ ...draftOf(''), text: '\ud800' })).toThrow('unpaired surrogate');
    expect(() => valueOf({ ...draftOf('\0'), text: 'C:\\dir' })).toThrow('\\d is not an escape');
    expect(() => converted(draftOf('a\rb'), 'lf')).toThrow('Plain text cannot hold');
  });
});

describe('a value', () => {
  it('is shown as indented JSON with every token exactly as it is stored', () => {
    const members = ['"id": 9007199254740993', '"2": 1.0', '"1": 1e400', '"1": -0', '"__proto__": {}'];
    const all = [...members, String.raw`"s": "\u00e9\/ ,{\" \\"`, `"${encode('à')}": []`];
    const stored = `{${all.map((member) => member.replace(': ', ':')).join(',\r\n')}}\n`;
    expect(indentedJson(stored)).toBe(`{\n  ${all.join(',\n  ')}\n}`);
    expect(['{', '"\xff"', ''].map(indentedJson)).toEqual([null, null, null]);
    expect(indentedJson('['.repeat(2_000) + ']'.repeat(2_000))?.length).toBeLessThan(200_000);
  });

  it('is shown with escapes for invisible characters', () => {
    const pieces = spell(`${encode('\ufeffa\u00a0é\t\\r')}\r\n\0\xff`, 'value');
    expect(pieces).toEqual(['', '\\ufeff', 'a', '\\u00a0', 'é\t\\r', '\\r', '\n', '\\x00\\xff', '']);
    expect(describeValue('a\r\nb\n')).toBe('UTF-8 text, LF and CRLF line ends, ends with a line end');
  });

  it('is decoded as Node decodes it', async () => {
    await fc.assert(
      fc.property(anyValue, (value) => {
        const text = Buffer.from(value, 'latin1').toString();
        expect(isUtf8(value) ? decode(value) : null).toBe(text.includes('\ufffd') ? null : text);
      }),
      RUNS,
    );
  });
});

describe('two texts', () => {
  it('give a diff from which both can be rebuilt', async () => {
    const text = fc
      .array(fc.constantFrom('a', 'b', 'c', ''), { minLength: 1, maxLength: 12 })
      .map((all) => all.join('\n'));
    await fc.assert(
      fc.property(text, text, (before, after) => {
        const lines = compareLines(before, after);
        const without = (kind: string): string =>
          lines.flatMap((line) => (line.kind === kind ? [] : [line.text])).join('\n');
        expect([without('added'), without('removed')]).toEqual([before, after]);
      }),
      RUNS,
    );
  });

  it('are compared all the way to their last line, even if they are long', () => {
    const same = 'a\n'.repeat(2_000);
    const lines = folded(compareLines(`${same}b`, `${same}c`));
    expect(lines.map((line) => (typeof line === 'number' ? line : line.text)).join()).toBe('1997,a,a,a,b,c');
  });
});

describe('a line at the prompt', () => {
  it('is read as it was typed', async () => {
    expect(readLine(' put  "a b" \'{"c": 1}\' ')).toEqual(['put', 'a b', '{"c": 1}']);
    await fc.assert(
      fc.property(anyValue, fc.string(), (key, value) => {
        expect(readLine(`put ${typed(key)} ${typed(value)}`)).toEqual(['put', key, value]);
        expect(readKeyText(keyText(key))).toBe(key);
      }),
      RUNS,
    );
  });

  it('is refused with an error that shows the correct form', () => {
    expect(() => readLine('constructor x')).toThrow('Try one of these: get KEY');
    expect(() => readLine('put a')).toThrow('Type it as put KEY VALUE.');
    expect(() => readLine('put a b"c')).toThrow('quotation marks');
  });
});

const itemOf = (key: Bytes, value = ''): Item => ({
  key,
  value,
  createRevision: 1,
  modRevision: 1,
  version: 1,
  lease: 0,
});

/** A fake store with these keys. It counts the keys that it returns. */
function storeOf(keys: readonly Bytes[], value = ''): RangeReader & { sent: number } {
  const sorted = keys.toSorted();
  return {
    sent: 0,
    count: ({ from, to }) => Promise.resolve(sorted.filter((key) => key >= from && key < to).length),
    range({ from, to }, { limit = Infinity, reverse = false } = {}) {
      const found = sorted.filter((key) => key >= from && (to === '' || key < to));
      const items = (reverse ? found.reverse() : found).slice(0, limit).map((key) => itemOf(key, value));
      this.sent += items.length;
      return Promise.resolve({ revision: 1, items, hasMore: items.length < found.length });
    },
  };
}

describe('the list', () => {
  const FIRST: ListRequest = { prefix: '', isFlat: false, from: '', before: null };
  const namesOf = ({ rows }: Listing): Bytes[] => rows.map(({ name }) => name);

  it('shows every key and folder exactly once, whether it is paged forwards or backwards', async () => {
    const key = fc.array(fc.constantFrom('a', 'b', '/', '0', '.', '\0', '\xff'), { maxLength: 6 });
    const keys = fc.uniqueArray(
      key.map((parts) => parts.join('')),
      { minLength: 200, maxLength: 500 },
    );
    await fc.assert(
      fc.property(keys, fc.constantFrom('', '\xff'), fc.boolean(), async (all, prefix, isFlat) => {
        const store = storeOf(all);
        const read = (page: Partial<ListRequest>): Promise<Listing> =>
          readListing(store, { ...FIRST, prefix, isFlat, ...page });
        const nameOf = (each: Bytes): Bytes => (isFlat ? each : each.replace(/\/[^]*/, '/'));
        const expected = [...new Set(all.filter((each) => each.startsWith(prefix)).map(nameOf))].sort();
        let page = await read({});
        const forward = namesOf(page);
        while (page.next !== null) forward.push(...namesOf((page = await read({ from: page.next }))));
        expect(forward).toEqual(expected);
        page = await read({ before: '' });
        const backward = namesOf(page);
        while (page.hasPrevious)
          backward.push(...namesOf((page = await read({ before: namesOf(page)[0] ?? '' }))));
        expect([...new Set(backward)].sort()).toEqual(expected);
      }),
      { numRuns: 10 },
    );
  });

  it('has only the keys that the user may read', async () => {
    const allowed = [
      { from: 'a/1', to: 'a/1\0' },
      { from: 'b', to: 'c' },
      { from: 'x/', to: null },
    ];
    const store = within(storeOf(['a/1', 'a/2', 'b', 'c', 'x/1', 'z']), allowed);
    expect(namesOf(await readListing(store, FIRST))).toEqual(['a/', 'b', 'x/', 'z']);
    const { items, hasMore } = await store.range({ from: '', to: '' }, { limit: 3, reverse: true });
    expect([items.map(({ key }) => key), hasMore]).toEqual([['z', 'x/1', 'b'], true]);
    expect(await store.count({ from: 'a/', to: 'y' })).toBe(3);
  });

  it('skips a large folder without reading all its keys', async () => {
    const store = storeOf(['a', ...Array.from({ length: 5_000 }, (_, at) => `big/${at}`), 'z']);
    expect(namesOf(await readListing(store, FIRST))).toEqual(['a', 'big/', 'z']);
    expect(store.sent).toBeLessThan(2 * PAGE_ROWS);
  });

  it.each(['', null])(
    'skips exactly to the end of a folder, even if its keys contain 0xff bytes (before: %j)',
    async (before) => {
      const folder = ['', '\xff', '\xff\xff'].flatMap((start) =>
        Array.from({ length: 300 }, (_, at) => `big/${start}${at}`),
      );
      const rest = Array.from({ length: 2 * PAGE_ROWS }, (_, at) => `a/${at}`);
      const neighbours = ['big', 'big.', 'big.\xff', 'big/', 'big0', 'big0\0'];
      const store = storeOf([...rest, ...folder, ...neighbours]);
      expect(namesOf(await readListing(store, { ...FIRST, before }))).toEqual(['a/', ...neighbours]);
      expect(store.sent).toBeLessThan(folder.length * 0.75);
    },
  );

  it('reads the size of each version only once, and throttles the reading of large values', async () => {
    const store = storeOf(['a', 'b/1', 'c'], 'x'.repeat(3_000_000));
    const { rows } = await readListing(store, FIRST);
    const sizes = new Sizes();
    const sizesAt = async (now: number): Promise<unknown> => {
      await sizes.read(store, rows, now);
      return ['a', 'c'].map((key) => sizes.of(itemOf(key)));
    };
    expect(await sizesAt(0)).toEqual([3_000_000, null]);
    expect(await sizesAt(10_000)).toEqual([3_000_000, 3_000_000]);
    store.sent = 0;
    await sizesAt(100_000);
    expect(store.sent).toBe(0);
  });
});

describe('the versions of a key', () => {
  it('are found one after the other', async () => {
    const versions = [3, 4, 90, 91, 700].map((modRevision, at) => ({
      ...itemOf('k'),
      modRevision,
      version: at + 1,
    }));
    const reader: Pick<Reader, 'key'> = {
      key: (_, { revision = 0 } = {}) =>
        Promise.resolve(versions.findLast((each) => each.modRevision <= revision) ?? null),
    };
    const next = await Promise.all(
      versions.map((each) => revisionAfter(reader, each, versions.at(-1) ?? null)),
    );
    expect(next).toEqual([4, 90, 91, null, null]);
  });
});
