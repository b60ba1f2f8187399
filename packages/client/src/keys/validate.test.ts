import { describe, expect, it } from 'vitest';

import type { Client } from '../client.ts';
import { createClient } from '../connect.ts';
import { toRange } from '../wire/index.ts';
import { PLAIN } from './scripted-backend.test.support.ts';
import { checkPlan } from './validate.ts';

/** Bypasses the type checker, to pass a value that only plain JavaScript could pass. */
const untyped = (value: unknown): never => value as never;
const doing = (action: unknown) => (kv: Client) => kv.transaction(untyped({ then: [action] }));

const MISTAKES: readonly (readonly [string, (kv: Client) => unknown, string])[] = [
  ['a deletion of a prefix that is not set', (kv) => kv.deleteRange({ prefix: undefined }), 'needs a prefix'],
  ['a deletion of a misspelt prefix', (kv) => kv.deleteRange(untyped({ prefx: 'a' })), 'no field "prefx"'],
  ['a deletion of a string', (kv) => kv.deleteRange(untyped('a/')), 'a range to be an object'],
  ['a deletion of { key }', doing({ delete: { key: 'a' } }), 'no field "key"'],
  ['a deletion of a list', doing({ delete: ['a'] }), 'a range to be an object'],
  ['a deletion of a number', doing({ delete: 7 }), 'a range to be an object'],
  ['a deletion of a key that is not set', doing({ delete: undefined }), 'needs a value for delete'],
  ['a prefix with a bound', (kv) => kv.deleteRange({ prefix: 'a', to: 'ab' }), 'either'],
  ['a cas that expects nothing', (kv) => kv.cas('a', { modRevision: undefined }, 'v'), 'a condition needs'],
  ['a misspelt condition', (kv) => kv.cas('a', untyped({ revision: 3 }), 'v'), 'no field "revision"'],
  ['a misspelt if', (kv) => kv.transaction(untyped({ when: [], then: [] })), 'no field "when"'],
  ['an unknown action', doing({ set: 'a', value: 'v' }), 'one of get, put'],
  ['a mistake further in', doing({ else: [{ put: 'a', value: 'v', ttl: 5 }] }), 'no field "ttl"'],
  ['a lease that is no number', (kv) => kv.put('a', 'v', { lease: NaN }), 'lease to be a whole number'],
  ['a fraction', (kv) => kv.increment('a', 0.5), 'by to be a whole number'],
  ['a negative revision', (kv) => kv.list({ revision: -1 }).next(), 'revision to be a whole number'],
  ['a reversed range', (kv) => kv.count({ from: 'b', to: 'a' }), 'from comes after to'],
  ['a misspelt watch', (kv) => kv.watch(untyped({ revision: 3 })), 'no option "revision"'],
  ['a misspelt life of a lease', (kv) => kv.lease(untyped({ ttl: 5 })), 'no option "ttl"'],
  ['a number for a lease', (kv) => kv.lease(untyped(5_000)), 'to be an object'],
  ['a lock without a name', (kv) => kv.lock(untyped(undefined)), 'the name of a lock'],
  ['a misspelt timeout of a lock', (kv) => kv.lock('a', untyped({ timeout: 5 })), 'no option "timeout"'],
  ['a scope that is not set', (kv) => kv.scope(untyped(undefined)), 'a key to be'],
  ['a put of null', (kv) => kv.transaction((tx) => tx.put('a', untyped(null))), 'a value to be'],
];

describe('the client', () => {
  it.each(MISTAKES)('refuses %s, and sends nothing', async (_what, call, cause) => {
    const connectSocket = (): never => expect.unreachable('something was sent');
    const kv = createClient({ endpoints: ['127.0.0.1:1'], connectSocket });
    const done = Promise.resolve().then(() => call(kv));
    await expect(done).rejects.toThrow(cause);
    await expect(done).rejects.toMatchObject({ code: 'invalid_argument', outcome: 'none' });
    await kv.close();
  });

  it('treats an undefined field as absent', () => {
    expect(toRange(untyped({ prefix: undefined, from: 'a' }), PLAIN)).toEqual(toRange({ from: 'a' }, PLAIN));
  });
});

it.each([{ to: '' }, { from: 'a', to: new Uint8Array(0) }])(
  'checkPlan refuses the deletion of a range whose end is an empty key',
  (range) => {
    expect(() => checkPlan({ then: [{ delete: range }] })).toThrow(/`to` of a deletion is empty/);
  },
);
