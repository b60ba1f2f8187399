import assert from 'node:assert/strict';
import { inspect } from 'node:util';

import type { Client, Keyspace, SeaworthyError, StandardSchema } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

let cluster: TestCluster;
/** The client of a user with permissions on `app/` only. */
let client: Client;
let scopes = 0;
beforeAll(async () => {
  cluster = await startTestCluster({ accessControl: true, client: { timeoutMs: 60_000 } });
  client = await cluster.connect(await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]));
});
afterAll(() => cluster.close());

const newScope = (): Keyspace => client.scope(`app/${scopes++}/`);
const user = z.object({ name: z.string(), age: z.number().default(0) });
type User = z.output<typeof user>;
const slowUser = user.refine(async ({ name }) => await Promise.resolve(name !== 'nobody'), {
  path: ['name'],
});
const [ADA, BOB] = [
  { name: 'Ada', age: 36 },
  { name: 'Bob', age: 0 },
];

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

describe.each([
  ['a synchronous', user],
  ['an asynchronous', slowUser],
])('a scope with %s schema', (_, schema) => {
  it('stores JSON, and returns typed plain data', async () => {
    const plain = newScope();
    const users = plain.scope('users/', { schema });
    await users.put('ada', { ...ADA, password: 'stripped' } as User);
    await users.putMany({ bob: { name: 'Bob' } });
    expect((await all(plain.list())).map((item) => item.json())).toEqual([ADA, BOB]);
    const ada = await users.get('ada');
    assert.deepEqual(structuredClone(ada), (await all(users.list()))[0]);
    expect(JSON.parse(JSON.stringify(ada))).toMatchObject({ key: 'ada', value: ADA });
    expect(inspect(ada)).toContain("name: 'Ada'");
    expect(await users.getMany(['bob', 'eve'])).toMatchObject([{ value: BOB }, null]);
    expect(await users.scope('a').get('da')).toMatchObject({ key: 'da', value: ADA });
    expect(await users.put('ada', BOB, { ifAbsent: true })).toMatchObject({ current: { value: ADA } });
    expect(await users.cas('ada', null, BOB)).toMatchObject({ succeeded: false, current: { value: ADA } });
    expect(await users.cas('ada', ada, BOB)).toMatchObject({ succeeded: true });
    expect(await users.cas('ada', ada, ADA)).toMatchObject({ succeeded: false, current: { value: BOB } });
    expect(await users.put('ada', ADA, { previous: true })).toMatchObject({ previous: { value: BOB } });
  });

  it('writes nothing if an input does not match the schema', async () => {
    const users = newScope().scope('', { schema });
    const bad = { name: schema === slowUser ? 'nobody' : 1 } as never;
    for (const write of [
      () => users.put('x', bad),
      () => users.cas('x', null, bad),
      () => users.putMany({ ada: ADA, x: bad }),
      () =>
        users.transaction((tx) => {
          tx.put('ada', ADA);
          tx.put('x', bad);
        }),
    ])
      await expect(write()).rejects.toMatchObject({
        code: 'invalid_argument',
        key: 'x',
        issues: [{ path: ['name'] }],
      });
    expect(await users.count()).toBe(0);
  });

  it('applies the calls of a transaction in the order in which they were made', async () => {
    const users = newScope().scope('', { schema });
    const [seen, ended] = await users.transaction(async (tx) => {
      tx.put('gone', ADA);
      tx.delete('gone');
      tx.put('ada', ADA);
      const read = [await tx.get('ada'), ...(await all(tx.list()))];
      tx.put('bob', BOB);
      return [read, tx] as const;
    });
    expect(seen).toMatchObject([{ value: ADA }, { value: ADA }]);
    expect(await all(users.list())).toMatchObject([{ key: 'ada' }, { key: 'bob' }]);
    expect(() => ended.put('late', ADA)).toThrow(/had ended/);
  });

  it('fails when it reads a stored value that does not match the schema', async () => {
    const plain = newScope();
    const users = plain.scope('', { schema });
    await using mirror = await users.mirror();
    mirror.on('error', () => undefined);
    const { revision } = await plain.putMany({ ada: JSON.stringify(ADA), bad: '{"name":1}' });
    const error = { code: 'invalid_value', outcome: 'none', key: 'bad', issues: [{ path: ['name'] }] };
    for (const read of [
      () => users.get('bad'),
      () => users.getMany(['bad']),
      () => users.cas('bad', null, ADA),
      () => all(users.list()),
      () => all(users.watch({ since: revision })),
      () => users.mirror(),
      () => mirror.waitFor(revision),
      () => users.transaction((tx) => tx.get('bad')),
    ])
      await expect(read()).rejects.toMatchObject(error);
    expect([mirror.size, mirror.current]).toEqual([0, false]);
    await expect(users.put('bad', ADA, { previous: true })).rejects.toMatchObject({ outcome: 'unknown' });
    await plain.putMany({ text: 'Ada', bytes: Uint8Array.of(0x22, 0xff, 0x22) });
    await expect(users.get('text')).rejects.toThrow(/"text".*not JSON/);
    await expect(users.get('bytes')).rejects.toThrow(/not UTF-8/);
  });

  it('skips a stored value that does not match the schema if onInvalid is set', async () => {
    const plain = newScope();
    const errors: SeaworthyError[] = [];
    const users = plain.scope('', { schema, onInvalid: (error) => errors.push(error) });
    const { revision: since } = await users.putMany({ ada: ADA, bob: BOB });
    await using mirror = await users.mirror();
    const changes: unknown[] = [];
    mirror.on('change', ({ events }) => changes.push(...events));
    await mirror.waitFor((await plain.put('bob', '{}')).revision);
    expect([[...mirror], mirror.size, mirror.get('bob')]).toMatchObject([[{ value: ADA }], 1, null]);
    expect(await all(users.list())).toMatchObject([{ value: ADA }]);
    expect(errors.map(({ key }) => key)).toEqual(['bob', 'bob']);
    await users.put('bob', ADA);
    await users.delete('ada');
    const last = [
      { type: 'put', key: 'bob', value: ADA, previous: null },
      { type: 'delete', key: 'ada', value: null, previous: { value: ADA } },
    ];
    await until('three changes', () => changes.length === 3);
    expect(changes).toMatchObject([{ type: 'delete', key: 'bob', previous: { value: BOB } }, ...last]);
    const events: unknown[] = [];
    for await (const event of users.watch({ since: since + 1, previous: true }))
      if (events.push(event) === 2) break;
    expect(events).toMatchObject(last);
  });
});

describe('a value that JSON or the schema would change', () => {
  const date = new Date(5);
  const cyclic: { self?: unknown } = {};
  cyclic.self = cyclic;

  it.each<[StandardSchema, unknown, RegExp]>([
    [z.object({ at: z.date() }), { at: date }, /at: Date would be read back as string/],
    [z.any(), { at: date }, /at: Date would be read back as string/],
    [z.any(), [1, NaN], /1: NaN would be read back as null/],
    [z.any(), [undefined], /0: undefined would be read back as null/],
    [z.any(), undefined, /JSON has no undefined/],
    [z.bigint(), 1n, /BigInt/],
    [z.any(), new Map([[1, 2]]), /Map would be read back as object/],
    [z.any(), { run: Math.abs }, /run: function would be read back as undefined/],
    [z.any(), cyclic, /circular/],
    [z.number().transform((dollars) => dollars * 100), 1, /changed by the schema again/],
    [
      z.tuple([z.coerce.date(), z.number().transform((n) => n * 2)]),
      [date, 1],
      /changed by the schema again/,
    ],
    [z.string().transform((text) => new URL(text)), '', /the schema threw/],
  ])('is refused: %#', async (schema, value, message) => {
    const put = newScope().scope('', { schema }).put('k', value);
    await expect(put).rejects.toMatchObject({ code: 'invalid_argument', key: 'k' });
    await expect(put).rejects.toThrow(message);
  });

  it.each<[StandardSchema, unknown, unknown]>([
    [z.coerce.date(), date, date],
    [z.string().transform(BigInt), '12', 12n],
    [z.array(z.number()).transform((list) => new Set(list)), [1], new Set([1])],
    [z.string().transform((text) => text.length), 'abc', 3],
    [z.object({ mail: z.string().optional() }), { mail: undefined }, {}],
    [z.string().transform((text) => new URL(text)), 'http://a/', new URL('http://a/')],
    [z.null(), null, null],
  ])('is stored if the schema converts it back on reading: %#', async (schema, value, read) => {
    const scope = newScope().scope('', { schema });
    await scope.put('k', value);
    expect((await scope.get('k'))?.value).toStrictEqual(read);
  });

  it("gets the schema's defaults once when it is written, and not again when it is read", async () => {
    let next = 0;
    const scope = newScope().scope('', { schema: z.object({ id: z.number().default(() => next++) }) });
    await scope.put('k', {});
    expect((await scope.get('k'))?.value).toEqual({ id: 0 });
  });
});

describe('a typed scope', () => {
  it('refuses arguments that it does not support', async () => {
    expect(() => client.scope('app/', user as never)).toThrow(/expected \{ schema \}/);
    const users = newScope().scope('', { schema: user });
    await expect(users.transaction({ then: [] } as never)).rejects.toThrow(/is a function/);
    await expect(all(users.list({ keysOnly: true } as never))).rejects.toThrow(/no keysOnly/);
    await expect(users.cas('k', { value: ADA } as never, ADA)).rejects.toThrow(/the item that was read/);
  });

  it('has the input type of its schema in writes, and the output type in reads', () => {
    const neverRun = async (): Promise<void> => {
      const users = client.scope('users/', { schema: user });
      expectTypeOf(client.scope('users/')).toEqualTypeOf<Keyspace>();
      expectTypeOf((await users.get('k'))?.value).toEqualTypeOf<User | undefined>();
      expectTypeOf((await users.getMany([]))[0]?.value).toEqualTypeOf<User | undefined>();
      expectTypeOf((await users.cas('k', null, { name: '' })).current?.value).toEqualTypeOf<
        User | undefined
      >();
      expectTypeOf((await users.mirror()).get('k')?.value).toEqualTypeOf<User | undefined>();
      for await (const { value } of users.list()) expectTypeOf(value).toEqualTypeOf<User>();
      for await (const event of users.watch())
        if (event.type === 'put') expectTypeOf(event.value).toEqualTypeOf<User>();
        else expectTypeOf(event.value).toBeNull();
      // @ts-expect-error The name is missing.
      await users.put('k', { age: 1 });
      // @ts-expect-error Text is no user.
      await users.putMany({ k: 'Ada' });
      await users.transaction(async (tx) => {
        expectTypeOf((await tx.get('k'))?.value).toEqualTypeOf<User | undefined>();
        // @ts-expect-error The name is no number.
        tx.put('k', { name: 1 });
      });
    };
    expectTypeOf(neverRun).toBeFunction();
  });
});

it('a number that JavaScript would round is ignored in a stripped field, but is not lost by a write', async () => {
  const plain = newScope();
  const text = '{"on":true,"updatedNs":1799459000123456789}';
  await plain.put('flag', text);
  const flags = plain.scope('', { schema: z.object({ on: z.boolean() }) });
  expect((await flags.get('flag'))?.value).toEqual({ on: true });
  const toggle = flags.transaction(async (tx) => tx.put('flag', { on: !(await tx.get('flag'))?.value.on }));
  await expect(toggle).rejects.toMatchObject({ code: 'invalid_value' });
  expect((await plain.get('flag'))?.text).toBe(text);
  const times = plain.scope('', { schema: z.object({ updatedNs: z.number().nullable() }) });
  await expect(times.get('flag')).rejects.toThrow(/round the number 1799459000123456789/);
});

it('a number that JavaScript would round is refused, and never written back', async () => {
  const plain = newScope();
  const text = '{"id":1234567890123456789,"visits":1}';
  await plain.put('ada', text);
  const users = plain.scope('', { schema: z.looseObject({ visits: z.number() }) });
  const visit = users.transaction(async (tx) => {
    const { value } = (await tx.get('ada'))!;
    tx.put('ada', { ...value, visits: value.visits + 1 });
  });
  await expect(visit).rejects.toMatchObject({ code: 'invalid_value', key: 'ada' });
  const item = await plain.get('ada');
  expect(item?.text).toBe(text);
  expect(() => item?.json()).toThrow(/round the number 1234567890123456789; store it as a string/);
});

describe('a stored field that the schema strips', () => {
  const team = z.object({ size: z.number(), members: z.array(user) });
  const slowTeam = team.refine(() => Promise.resolve(true));

  it.each([
    [team, { size: 1, members: [], email: 'a@b' }, ['email']],
    [slowTeam, { size: 1, members: [ADA, { ...BOB, email: 'a@b' }] }, ['members', 1, 'email']],
  ])('is not lost when the value is read and written back (%#)', async (schema, stored, path) => {
    const plain = newScope();
    await plain.put('a', JSON.stringify(stored));
    const teams = plain.scope('', { schema });
    const item = (await teams.get('a'))!;
    const next = { size: 2, members: item.value.members.slice(1) };
    const writes = [
      () => teams.cas('a', item, next),
      () => teams.transaction((tx) => tx.get(Buffer.from('a')).then(() => tx.put('a', next))),
      () => teams.transaction((tx) => all(tx.list()).then(() => tx.put('a', next))),
    ];
    for (const write of writes)
      await expect(write()).rejects.toMatchObject({ code: 'invalid_value', key: 'a', issues: [{ path }] });
    expect((await plain.get('a'))?.json()).toEqual(stored);
  });

  it('differs from a field that the program removes, or that the schema renames', async () => {
    const plain = newScope();
    await plain.put('a', '{"fullName":"Ada","note":"x"}');
    const schema = z.preprocess(
      (old: { name?: string; fullName?: string }) => ({ ...old, name: old.name ?? old.fullName }),
      z.object({ name: z.string(), note: z.string().optional() }),
    );
    await plain.scope('', { schema }).transaction(async (tx) => {
      tx.put('a', { name: (await tx.get('a'))!.value.name });
    });
    expect((await plain.get('a'))?.text).toBe('{"name":"Ada"}');
  });
});
