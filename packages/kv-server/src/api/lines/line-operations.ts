import { z } from '@hono/zod-openapi';
import { isReadOnly, type KeyRange } from '@seaworthy/client/wire';

import { ApiError } from '../shared/api-error.ts';
import { checked } from '../shared/input.ts';
import type { JsonDocument } from '../shared/json-document.ts';
import { rangeOf, refuseBoth } from '../shared/key-range.ts';
import { grantLease, listLeases, renewLease, revokeLease, showLease } from '../shared/lease-calls.ts';
import { doneMembers, itemsText, stateMembers, type Form, type Members } from '../shared/outcome-text.ts';
import { consistency, encoding } from '../shared/schemas.ts';
import {
  compact,
  countKeys,
  executeLarge,
  increment,
  only,
  query,
  readKey,
  readPage,
  transact,
  type Execute,
} from '../shared/store-calls.ts';
import { readTransaction, transactionShell } from '../shared/transaction-body.ts';
import { fromBytes } from '../shared/values.ts';
import { WatchFeed } from '../shared/watch-feed.ts';
import { runInSteps, type Throttle } from '../shared/work.ts';

/**
 * How a request may be pipelined. Consecutive writes run concurrently, because they are applied in order, and
 * so do consecutive reads. Every other request runs alone.
 */
export type Kind = 'write' | 'read' | 'alone';

/** The connection on which an operation runs. */
export interface LineClient {
  readonly execute: Execute;
  readonly throttle: Throttle;
  /** Opens a watch and returns its id. Changes are sent only after the response to the request. */
  watch(feed: WatchFeed, form: Form, withPrevious: boolean): Promise<{ watch: number; since: number }>;
  /** Sets the credentials for all later requests, in the format of the `Authorization` header. */
  login(authorization: string): void;
  /** Ends a watch. Returns whether it existed. */
  unwatch(watch: number): boolean;
}

/** An operation of the line protocol. */
export interface LineOperation {
  readonly kind: Kind;
  /** The schemas of the operation's fields. */
  readonly fields: z.ZodRawShape;
  /** Validates the fields and returns the function that executes the operation. Throws {@link ApiError}. */
  prepare(name: string, given: unknown, document: JsonDocument): (client: LineClient) => Promise<Members>;
}

const text = z.string();
const positive = z.int().min(1);
const flag = z.boolean().default(false);
const form = { encoding: encoding.default('utf8'), keyEncoding: encoding.default('utf8') };
const keyed = { key: text, ...form };
const range = { prefix: text.optional(), from: text.optional(), to: text.optional(), ...form };
const past = { revision: positive.optional(), consistency };

function operation<Shape extends z.ZodRawShape>(
  kind: Kind,
  shape: Shape,
  run: (
    given: z.infer<z.ZodObject<Shape, z.core.$strict>>,
    client: LineClient,
    document: JsonDocument,
  ) => Promise<Members>,
): LineOperation {
  const schema = z.strictObject(shape);
  return {
    kind,
    fields: shape,
    prepare: (name, given, document) => {
      const members = checked(schema, given, name);
      return (client) => run(members, client, document);
    },
  };
}

const written = ({ succeeded, revision }: { succeeded: boolean; revision: number }): Members => ({
  succeeded,
  revision,
});

/** All operations by their names. */
export const LINE_OPERATIONS: ReadonlyMap<string, LineOperation> = new Map(
  Object.entries({
    get: operation('read', { ...keyed, ...past }, async (given, { execute }, document) => {
      const isSerializable = given.consistency === 'serializable';
      const found = await readKey(execute, keyIn(given, document), given.revision, isSerializable);
      return { ...stateMembers(found.current, given.encoding), revision: found.revision };
    }),
    put: operation(
      'write',
      { ...keyed, value: text, lease: positive.optional() },
      async (given, { execute }, document) => {
        const [key, value] = [keyIn(given, document), valueIn(given, document)];
        if (given.lease === undefined) return written(await execute({ op: 'put', key, value }));
        const put = { do: 'put', key, value, lease: given.lease, previous: false } as const;
        return written(await transact(execute, only(put)));
      },
    ),
    append: operation('write', { ...keyed, value: text }, async (given, { execute }, document) =>
      written(await execute({ op: 'append', key: keyIn(given, document), value: valueIn(given, document) })),
    ),
    delete: operation('write', keyed, async (given, { execute }, document) =>
      written(await execute({ op: 'delete', key: keyIn(given, document) })),
    ),
    cas: operation(
      'write',
      { ...keyed, expected: text.nullable(), value: text },
      async (given, { execute }, document) => {
        const { expected: wanted, encoding: as } = given;
        const expected = wanted === null ? null : document.bytesOf('expected', wanted, as);
        const [key, value] = [keyIn(given, document), valueIn(given, document)];
        const answer = await execute({ op: 'cas', key, expected, value });
        if (answer.succeeded) return written(answer);
        const { current } = answer;
        return {
          ...written(answer),
          current: current === null ? null : stateMembers(current, as),
        };
      },
    ),
    incr: operation('write', { ...keyed, by: z.int().default(1) }, (given, { execute }, document) =>
      increment(execute, keyIn(given, document), given.by),
    ),
    list: operation(
      'alone',
      { ...range, ...past, limit: positive.optional(), reverse: flag, keysOnly: flag },
      async (given, { execute }, document) => {
        const { revision = 0, limit = 0, reverse, keysOnly } = given;
        const serializable = given.consistency === 'serializable';
        const keys = rangeIn(given, document);
        const page = await readPage(execute, {
          range: keys,
          limit,
          revision,
          reverse,
          keysOnly,
          serializable,
        });
        return {
          revision: page.revision,
          items: itemsText(page.items, given, !keysOnly),
          next: page.next === null ? null : nextPage(given, document, page.next, page.revision),
        };
      },
    ),
    count: operation('alone', { ...range, ...past }, async (given, { execute, throttle }, document) => {
      const { revision = 0 } = given;
      const serializable = given.consistency === 'serializable';
      return {
        ...(await countKeys(execute, { range: rangeIn(given, document), revision, serializable }, throttle)),
      };
    }),
    txn: operation('alone', transactionShell.shape, async (given, { execute, throttle }, document) => {
      const { encoding: as, keyEncoding, ...plain } = given;
      const transaction = await runInSteps(readTransaction(document, plain, given), throttle);
      const done = await executeLarge(
        execute,
        isReadOnly(transaction) ? 'query' : 'txn',
        transaction,
        throttle,
      );
      return doneMembers(transaction, done, { encoding: as, keyEncoding });
    }),
    watch: operation(
      'alone',
      {
        ...range,
        key: text.optional(),
        since: positive.optional(),
        previous: flag,
        only: z.enum(['all', 'puts', 'deletes']).default('all'),
      },
      async (given, client, document) => {
        const { key, previous, since } = given;
        refuseBoth(key, given.prefix, given.from, given.to);
        const keys =
          key === undefined
            ? rangeIn(given, document)
            : { key: document.bytesOf('key', key, given.keyEncoding), end: null };
        const feed = new WatchFeed(client.execute, { range: keys, previous, only: given.only }, since);
        return { ...(await client.watch(feed, given, previous)) };
      },
    ),
    unwatch: operation('alone', { watch: positive }, async ({ watch }, client) => ({
      succeeded: client.unwatch(watch),
    })),
    grant: operation(
      'write',
      { ttlMs: positive, lease: positive.optional() },
      ({ ttlMs, lease = 0 }, { execute }) => grantLease(execute, ttlMs, lease),
    ),
    renew: operation('write', { lease: positive }, ({ lease }, { execute }) => renewLease(execute, lease)),
    revoke: operation('write', { lease: positive }, ({ lease }, { execute }) => revokeLease(execute, lease)),
    lease: operation('read', { lease: positive, keys: flag, ...form }, (given, { execute }) =>
      showLease(execute, given.lease, given.keys, given),
    ),
    leases: operation('alone', {}, (_, { execute }) => listLeases(execute)),
    login: operation(
      'alone',
      { user: text.optional(), password: text.optional(), token: text.optional() },
      async ({ user, password, token }, client) => {
        if (
          (token === undefined) === (user === undefined) ||
          (user === undefined) !== (password === undefined)
        )
          throw new ApiError('invalid_request', 'login: expected `user` and `password`, or `token`');
        const basic = Buffer.from(`${user}:${password}`).toString('base64');
        client.login(token === undefined ? `Basic ${basic}` : `Bearer ${token}`);
        // An empty query verifies the credentials immediately.
        await query(client.execute, only());
        return { succeeded: true };
      },
    ),
    compact: operation('alone', { revision: positive }, ({ revision }, { execute }) =>
      compact(execute, revision),
    ),
  }),
);

function keyIn(given: { key: string; keyEncoding: Form['keyEncoding'] }, document: JsonDocument): Uint8Array {
  return document.bytesOf('key', given.key, given.keyEncoding);
}

function valueIn(given: { value: string; encoding: Form['encoding'] }, document: JsonDocument): Uint8Array {
  return document.bytesOf('value', given.value, given.encoding);
}

interface GivenRange extends Form {
  readonly prefix?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

const PARTS = ['prefix', 'from', 'to'] as const;

function partsIn(
  given: GivenRange,
  document: JsonDocument,
): Partial<Record<(typeof PARTS)[number], Uint8Array>> {
  const parts = PARTS.flatMap((name) => {
    const value = given[name];
    return value === undefined ? [] : [[name, document.bytesOf(name, value, given.keyEncoding)]];
  });
  return Object.fromEntries(parts) as ReturnType<typeof partsIn>;
}

function rangeIn(given: GivenRange, document: JsonDocument): KeyRange {
  return rangeOf(partsIn(given, document));
}

/** The request for the next page, which is the same request with new bounds. */
function nextPage(
  given: GivenRange & { readonly reverse: boolean },
  document: JsonDocument,
  next: Uint8Array,
  revision: number,
): Members {
  const { id: _id, ...same } = document.root as Members;
  const parts = { ...partsIn(given, document), [given.reverse ? 'to' : 'from']: next };
  const isText = given.keyEncoding === 'utf8' && fromBytes(next, 'utf8').encoding === 'utf8';
  const keyEncoding = isText ? 'utf8' : 'base64';
  const keys = Object.entries(parts).map(([name, bytes]) => [name, fromBytes(bytes, keyEncoding).value]);
  return {
    ...same,
    ...(Object.fromEntries(keys) as Members),
    ...(isText ? {} : { keyEncoding }),
    revision,
  };
}

/** Throws {@link ApiError} if there is no such operation. */
export function operationOf(name: unknown): LineOperation {
  const found = typeof name === 'string' ? LINE_OPERATIONS.get(name) : undefined;
  if (found !== undefined) return found;
  const known = [...LINE_OPERATIONS.keys()].join(', ');
  throw new ApiError('unknown_operation', `op: expected one of ${known}`);
}
