// For each of Maelstrom's workloads: the requests that an operation stands for, and the fields of their replies.
import type { Step } from '@seaworthy/porcupine';
import { z } from 'zod';

import type { Body } from '../../environment/message-relay.ts';
import type { Json, Operation } from '../../history/operation.ts';

/** Sends a request. The reply must have only `field`, whose value is the result. Rejects with an {@link ErrorReply}. */
export interface Call {
  (request: Body): Promise<undefined>;
  <Value>(request: Body, field: string, schema: z.ZodType<Value>): Promise<Value>;
}

/** A reply of the type `error`. */
export class ErrorReply extends Error {
  readonly code: number;

  constructor(code: number, text: unknown) {
    super(`error ${code}${typeof text === 'string' ? `: ${text.slice(0, 200)}` : ''}`);
    this.code = code;
  }
}

type Perform = (call: Call, operation: Required<Operation>) => Promise<unknown>;

const KEY_MISSING = 20;
const PRECONDITION_FAILED = 22;

const integer = z.int('expected a whole number');
const offset = z.union([integer, z.bigint()], 'expected a whole number');
const present = z.custom((value) => value !== undefined, 'it is missing');
/** Go encodes an empty slice as `null`, which Maelstrom accepts as an empty list. */
const listOf = <Item>(item: z.ZodType<Item>): z.ZodType<Item[]> =>
  z
    .array(item, 'expected a list')
    .nullable()
    .transform((items) => items ?? []);
const elements = listOf(z.unknown());
const id = z
  .custom(
    (value) => value !== undefined && value !== null && value !== '' && typeof value !== 'boolean',
    'expected an id',
  )
  .transform((value) => (typeof value === 'number' ? String(value) : value));
const register = z.union([integer, z.string(), z.null()], 'expected the number that was written');
const messages = z.record(
  z.string(),
  listOf(z.tuple([offset, z.unknown()], 'expected [offset, message]')),
  'expected an object',
);
const offsets = z.record(z.string(), offset, 'expected an object');

const counter: Record<string, Perform> = {
  add: (call, { value }) => call({ type: 'add', delta: value }),
  read: (call) => call({ type: 'read' }, 'value', integer),
};

export const REQUESTS: Readonly<Record<string, Readonly<Record<string, Perform>>>> = {
  echo: { echo: (call, { value }) => call({ type: 'echo', echo: value }, 'echo', present) },
  'unique-ids': { generate: (call) => call({ type: 'generate' }, 'id', id) },
  broadcast: {
    broadcast: (call, { value }) => call({ type: 'broadcast', message: value }),
    read: (call) => call({ type: 'read' }, 'messages', elements),
  },
  'g-set': {
    add: (call, { value }) => call({ type: 'add', element: value }),
    read: (call) => call({ type: 'read' }, 'value', elements),
  },
  'g-counter': counter,
  'pn-counter': counter,
  'lin-kv': {
    read: (call, { key }) =>
      call({ type: 'read', key: Number(key) }, 'value', register).catch(resultOf([KEY_MISSING], null)),
    write: (call, { key, value }) => call({ type: 'write', key: Number(key), value }),
    cas: (call, { key, value }) => {
      const [from, to] = value as readonly Json[];
      return call({ type: 'cas', key: Number(key), from, to }).then(
        () => true,
        resultOf([KEY_MISSING, PRECONDITION_FAILED], false),
      );
    },
  },
  'txn-list-append': { txn: transaction(listOf(integer)) },
  'txn-rw-register': { txn: transaction(integer.nullable()) },
  kafka: {
    send: (call, { key, value }) => call({ type: 'send', key, msg: value }, 'offset', offset),
    poll: pollAndCommit,
    assign: (call, { value }) => call({ type: 'list_committed_offsets', keys: value }, 'offsets', offsets),
  },
};

/** Treats errors with these codes as a successful operation with the given result. */
function resultOf(codes: readonly number[], result: Json): (error: unknown) => Json {
  return (error) => {
    if (error instanceof ErrorReply && codes.includes(error.code)) return result;
    throw error;
  };
}

function transaction(read: z.ZodType): Perform {
  const steps = z.array(
    z.tuple([z.string(), z.unknown(), z.unknown()], 'expected [function, key, value]'),
    'expected a list',
  );
  return async (call, { value }) => {
    const asked = value as readonly Step[];
    const answered = await call({ type: 'txn', txn: asked }, 'txn', steps);
    const isAnswer = ([f, key, written]: Step, at: number): boolean => {
      const step = answered[at];
      return (
        step?.[0] === f &&
        step[1] === key &&
        (f === 'r' ? read.safeParse(step[2]).success : step[2] === written)
      );
    };
    if (answered.length === asked.length && asked.every(isAnswer)) return answered;
    throw new MalformedReply(
      `its txn must have the steps of the request, ${JSON.stringify(asked)}, with the value of each read filled in`,
    );
  };
}

/** Its message says what is wrong with the latest reply. */
export class MalformedReply extends Error {}

async function pollAndCommit(call: Call, { value }: Required<Operation>): Promise<unknown> {
  const from = Object.entries(value as Record<string, number | string>).map(
    ([key, first]) => [key, BigInt(first)] as const,
  );
  const polled = await call({ type: 'poll', offsets: Object.fromEntries(from) }, 'msgs', messages);
  const highest = Object.entries(polled)
    .filter(([, pairs]) => pairs.length > 0)
    .map(([key, pairs]) => [key, pairs.map(([at]) => at).reduce((a, b) => (a > b ? a : b))] as const);
  if (highest.length > 0) await call({ type: 'commit_offsets', offsets: Object.fromEntries(highest) });
  return polled;
}
