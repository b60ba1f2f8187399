import { runInNewContext } from 'node:vm';

import { expect, it } from 'vitest';

import { copyOfResult } from './read-result.ts';

/** All objects that can be reached from `value`, including the memory behind bytes. */
function objectsIn(value: unknown, found = new Set<unknown>()): Set<unknown> {
  if (typeof value !== 'object' || value === null || found.has(value)) return found;
  found.add(value);
  if (ArrayBuffer.isView(value)) return found.add(value.buffer);
  const children: unknown[] =
    value instanceof Map || value instanceof Set
      ? [...value.entries()].flat()
      : Reflect.ownKeys(value).map((key): unknown => Reflect.get(value, key));
  for (const child of children) objectsIn(child, found);
  return found;
}

it('a copy is equal to the result, has the same types, and shares no object with it', () => {
  const result = {
    list: [{ id: 1 }, undefined, NaN, -0, 2n ** 70n],
    map: new Map([[{ key: 1 }, new Set([{ item: 1 }])]]),
    bytes: [Buffer.alloc(3, 1), Uint8Array.of(1), Float64Array.of(0.5), new ArrayBuffer(2)],
    date: new Date(7),
    bare: Object.assign(Object.create(null) as object, { list: [1] }),
    parsed: JSON.parse('{"__proto__":{"admin":true}}') as object,
    [Symbol('hidden')]: [1],
  };
  const copy = copyOfResult(result);
  expect(copy).toStrictEqual(result);
  expect(Object.getPrototypeOf(copy.bare)).toBeNull();
  expect(Object.getPrototypeOf(copy.parsed)).toBe(Object.prototype);
  const original = objectsIn(result);
  expect([...objectsIn(copy)].filter((object) => original.has(object))).toEqual([]);
});

it('a copy keeps cycles', () => {
  const parent = { children: [] as { parent: object }[] };
  parent.children.push({ parent });
  const copy = copyOfResult(parent);
  expect(copy).not.toBe(parent);
  expect(copy.children[0]?.parent).toBe(copy);
});

it('values of another realm are copied', () => {
  const result = runInNewContext('({ list: [new Map([[1, new Date(7)]])] })') as unknown;
  expect(copyOfResult(result)).toEqual({ list: [new Map([[1, new Date(7)]])] });
});

class Job {
  readonly id = 1;
}
class Index extends Map {}

it.each([
  [{ jobs: [null, new Job()] }, 'result.jobs[1] is an instance of Job'],
  [new Index(), 'result is an instance of Index'],
  [{ next: () => 1 }, 'result.next is a function'],
  [{ items: [1].values() }, 'result.items is an iterator'],
])('what a copy would change is refused with its path (%#)', (result, words) => {
  expect(() => copyOfResult(result)).toThrow(words);
});

it('the named properties of an array are copied too', () => {
  const match = /(?<word>b+)/.exec('abbc');
  const copy = copyOfResult(match);
  expect([copy?.[0], copy?.index, copy?.groups?.['word']]).toEqual(['bb', 1, 'bb']);
  expect(copy?.groups).not.toBe(match?.groups);
});

it('a very deep result is refused with that cause', () => {
  let list: object | null = null;
  for (let depth = 0; depth < 100_000; depth++) list = { next: list };
  expect(() => copyOfResult(list)).toThrow('nested too deeply');
});
