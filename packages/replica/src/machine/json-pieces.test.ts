import assert from 'node:assert/strict';

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { jsonChecksum, jsonChecksumInPieces } from './json-checksum.ts';
import { readJson } from './json-reader.ts';
import { writeJson } from './json-writer.ts';
import { whyNotJson } from './strict-json.ts';

const AWKWARD = ['海', '😀', '\ud83d', '"', '\\', '\\u', '\0', '\ufeff', ',', ']', '}', '{', ' ', 'x'];
const text = fc.string({ unit: fc.constantFrom(...AWKWARD), maxLength: 60, size: 'max' });
const key = fc.oneof(text, fc.constantFrom('__proto__', 'constructor', '7', '10', 'a'));
const { json } = fc.letrec<{ json: unknown }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 4 },
    fc.oneof(text, fc.double({ noNaN: true, noDefaultInfinity: true }), fc.boolean(), fc.constant(null)),
    fc.array(tie('json')),
    fc.array(fc.tuple(key, fc.option(tie('json'), { nil: undefined }))).map(Object.fromEntries),
  ),
}));
const pieceSize = fc.integer({ min: 1, max: 300 });

function finish<Value>(work: Generator<void, Value, undefined>): { value: Value; pieces: number } {
  for (let pieces = 1; ; pieces++) {
    const step = work.next();
    if (step.done === true) return { value: step.value, pieces };
  }
}

async function* chunksOf(json: string | Buffer, length: number): AsyncGenerator<Uint8Array> {
  const bytes = Buffer.from(json);
  for (let at = 0; at < bytes.length; at += length)
    yield await Promise.resolve(bytes.subarray(at, at + length));
}

function withKeysReversed(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withKeysReversed);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .reverse()
      .map(([name, child]) => [name, withKeysReversed(child)]),
  );
}

function nested(depth: number): unknown {
  return depth === 0 ? 1 : [nested(depth - 1)];
}

describe('writing and reading JSON in pieces', () => {
  it('writes text from which JSON.parse restores the value', async () => {
    await fc.assert(
      fc.property(json, pieceSize, (value, size) => {
        const written = Buffer.concat(finish(writeJson(value, size)).value).toString();
        assert.equal(JSON.stringify(JSON.parse(written)), JSON.stringify(value));
      }),
    );
  });

  it('reads the text that JSON.stringify writes', async () => {
    await fc.assert(
      fc.property(json, pieceSize, pieceSize, fc.nat(1), async (value, size, chunk, indent) => {
        const read = await readJson(chunksOf(JSON.stringify(value, null, indent), chunk), size);
        assert.equal(JSON.stringify(read), JSON.stringify(value));
      }),
    );
  });

  it.each(['', '[1,2', '{"a":1', '"abc', '[1]]', '{"a"1}', '[1}', '[,1]'])(
    'refuses to read %j',
    async (bad) => {
      await expect(readJson(chunksOf(bad, 3))).rejects.toMatchObject({ code: 'unreadable_data' });
    },
  );

  it.each<[string, unknown]>([
    ['an array', { jobs: Array.from({ length: 1_000 }, (_, id) => ({ id })) }],
    ['an object', [Object.fromEntries(Array.from({ length: 1_000 }, (_, id) => [`k${id}`, id]))]],
    ['a string', { text: 'x'.repeat(10_000) }],
  ])('splits %s into many pieces if it is large', (_, value) => {
    expect(finish(writeJson(value, 100)).pieces).toBeGreaterThan(99);
    expect(finish(jsonChecksumInPieces(value, 100)).pieces).toBeGreaterThan(99);
  });

  it('applies the size limit to bytes, not to characters', () => {
    expect(finish(writeJson(['x'.repeat(900)], 100, 1_000)).value).not.toHaveLength(0);
    expect(() => finish(writeJson(['海'.repeat(400)], 100, 1_000))).toThrow('more than 1000 bytes');
  });

  it('reports an invalid value with the same message as whyNotJson gives for the whole state', () => {
    const cycle = { list: [1, {}] };
    cycle.list.push(cycle);
    const instance = new (class Jobs {
      text = 'x'.repeat(100);
    })();
    for (const flawed of [NaN, [undefined], new Map(), Buffer.alloc(99), instance, cycle, nested(255)])
      for (const size of [1, 50, 10_000]) {
        const state = { before: 'x'.repeat(60), all: [1, flawed] };
        expect(() => finish(writeJson(state, size))).toThrow(whyNotJson(state, 'snapshot()') ?? 'a flaw');
      }
  });

  it('can read back the most deeply nested state that it is able to write', async () => {
    const written = Buffer.concat(finish(writeJson(nested(256), 10)).value);
    expect(await readJson(chunksOf(written, 7), 10)).toEqual(nested(256));
  });
});

describe('the checksum of JSON', () => {
  it('is the same after a restore, for any order of keys and any piece size', async () => {
    await fc.assert(
      fc.property(json, pieceSize, (value, size) => {
        const other = withKeysReversed(JSON.parse(JSON.stringify(value)));
        assert.equal(finish(jsonChecksumInPieces(value, size)).value, jsonChecksum(other));
      }),
    );
  });

  it('differs for different values', () => {
    const values = [
      ...[
        null,
        false,
        true,
        0,
        1,
        -1,
        0.5,
        2 ** 32,
        2 ** 53,
        '',
        '0',
        '\0',
        'ab',
        'ba',
        [],
        {},
        [[]],
        [null],
        [0],
      ],
      ...[
        [1, 2],
        [2, 1],
        [[1], 2],
        [1, [2]],
        ['ab', ''],
        ['a', 'b'],
        { a: null },
        { a: 1, b: 2 },
        { a: 2, b: 1 },
      ],
      ...[
        { a: { x: 1 }, b: { x: 2 } },
        { a: { x: 2 }, b: { x: 1 } },
        { a: 1, b: 1 },
        { a: 2, b: 2 },
        { 0: 0 },
      ],
    ];
    expect(new Set(values.map(jsonChecksum)).size).toBe(values.length);
  });

  it('throws for a value with a cycle', () => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    expect(() => finish(jsonChecksumInPieces(cycle))).toThrow('has a cycle');
  });
});
