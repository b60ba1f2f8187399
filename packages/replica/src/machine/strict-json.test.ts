import { expect, it } from 'vitest';

import { whyNotJson } from './strict-json.ts';

const cycle = { a: { b: [] as unknown[] } };
cycle.a.b.push(cycle.a);

it.each<[string, unknown]>([
  ['x.jobs is an instance of Map, which JSON cannot hold; use a plain object', { jobs: new Map() }],
  ['x[0]["a b"] is an instance of Set', [{ 'a b': new Set() }]],
  ['x.at is an instance of Date', { at: new Date(0) }],
  ['x is an instance of URL', new URL('http://localhost')],
  ['x.n is a BigInt', { n: 1n }],
  ['x.n is NaN', { n: NaN }],
  ['x.n is Infinity', { n: Infinity }],
  ['x.toJSON is a function', { toJSON: () => 1 }],
  ['x[1] is undefined', [1, undefined]],
  ['x[0] is undefined', new Array(1)],
  ['x is an object with a symbol', { [Symbol('s')]: 1 }],
  ['x.a.b[0] closes a cycle', cycle],
  ['nested more than 256 deep', JSON.parse('['.repeat(300) + ']'.repeat(300))],
])('the JSON check reports that %s', (words, value) => {
  expect(whyNotJson(value, 'x')).toContain(words);
});

it('the JSON check accepts values that are equivalent after a round trip', () => {
  const shared = { a: null };
  const odd: unknown[] = [Object.create(null), JSON.parse('{"__proto__":1}'), '\ud800'];
  expect(whyNotJson({ gone: undefined, zero: -0, twice: [shared, shared], odd }, 'x')).toBeNull();
});
