import {
  type Action,
  type Answer,
  commandBytes,
  type Comparison,
  type IdempotencyKey,
  type KeyState,
  stampSession,
  type Transaction,
  writeCommand,
} from '@seaworthy/client/wire';
import type { Context } from 'hono';

import type { KvService } from '../../service/kv-service.ts';
import { LARGE_VALUE_BYTES } from '../shared/encode-in-steps.ts';
import { checked } from '../shared/input.ts';
import { readDocument } from '../shared/json-document.ts';
import { stateMembers } from '../shared/outcome-text.ts';
import {
  doneOf,
  firstOf,
  only,
  readKey,
  readOf,
  stateIn,
  sumIn,
  transact,
  type Done,
  type Execute,
} from '../shared/store-calls.ts';
import { prefers } from './accept.ts';
import {
  execute,
  executorOf,
  idempotencyKeyOf,
  JSON_TYPE,
  keyOf,
  RAW,
  send,
  throttleOf,
  withBody,
  withJson,
  writeResponse,
  type ReadBody,
} from './dispatch.ts';
import { jsonResponse } from './json-response.ts';
import { KEY_ROUTE } from './key-path.ts';
import {
  guarded,
  hasSucceeded,
  preconditionFailed,
  preconditionsOf,
  statusOfRead,
  tagOf,
  unguarded,
  type Preconditions,
} from './preconditions.ts';
import type { Handler, Router } from './router.ts';
import * as schemas from './schemas.ts';
import { jsonBody, ok } from './schemas.ts';

const KEY_ERRORS = ['not_leader', 'key_too_long', 'precondition_failed'] as const;
const WRITE_ERRORS = [
  ...KEY_ERRORS,
  'session_expired',
  'unsupported_condition',
  'upgrade_incomplete',
  'quota_exceeded',
  'store_corrupt',
  'outcome_unknown',
] as const;
const VALUE_ERRORS = [
  ...WRITE_ERRORS,
  'value_too_large',
  'frame_too_large',
  'unsupported_media_type',
] as const;
const valueBody = {
  required: true,
  content: {
    [JSON_TYPE]: { schema: schemas.putBody },
    [RAW]: { schema: { type: 'string' as const, format: 'binary' } },
  },
};
const keyRequest = { params: schemas.keyParameters, headers: schemas.writeHeaders };

/** The routes for keys. */
export function addKvRoutes(router: Router, service: KvService): void {
  const path = KEY_ROUTE;
  router.add(
    {
      method: 'get',
      path,
      summary: 'Read a key',
      description: `With \`Accept: ${RAW}\` the response body is the raw value, and the revisions are in headers.`,
      request: {
        params: schemas.keyParameters,
        query: schemas.getQuery,
        headers: schemas.conditionHeaders,
      },
      errors: [...KEY_ERRORS, 'key_not_found', 'compacted', 'future_revision', 'upgrade_incomplete'],
      responses: {
        ...ok(schemas.getAnswer, 'The value; the header `ETag` is its `modRevision`'),
        304: { description: 'The key still has the ETag of `If-None-Match`' },
      },
    },
    getHandler(service),
  );
  router.add(
    {
      method: 'put',
      path,
      summary: 'Write a key',
      request: { ...keyRequest, query: schemas.putQuery, body: valueBody },
      errors: [...VALUE_ERRORS, 'lease_not_found'],
      responses: ok(schemas.writeAnswer, 'Written'),
    },
    valueHandler(service, 'put'),
  );
  router.add(
    {
      method: 'post',
      path: `${path}/append`,
      summary: 'Append to a value; a missing key counts as empty',
      request: { ...keyRequest, body: valueBody },
      errors: VALUE_ERRORS,
      responses: ok(schemas.writeAnswer, 'Appended'),
    },
    valueHandler(service, 'append'),
  );
  router.add(
    {
      method: 'delete',
      path,
      summary: 'Delete a key',
      request: keyRequest,
      errors: WRITE_ERRORS,
      responses: ok(
        schemas.writeAnswer,
        'The key does not exist now; `succeeded` says whether it did before',
      ),
    },
    deleteHandler(service),
  );
  router.add(
    {
      method: 'post',
      path: `${path}/cas`,
      summary: 'Compare and set',
      description:
        'A mismatch is not an error: status 200, `succeeded` false, and the current key in `current`.',
      request: { ...keyRequest, body: jsonBody(schemas.casBody) },
      errors: VALUE_ERRORS,
      responses: ok(schemas.casAnswer, 'Whether the value was set'),
    },
    casHandler(service),
  );
  router.add(
    {
      method: 'post',
      path: `${path}/increment`,
      summary: 'Increment a decimal integer; a missing key counts as 0',
      request: { ...keyRequest, body: jsonBody(schemas.incrementBody) },
      errors: [...VALUE_ERRORS, 'not_a_number', 'number_too_large'],
      responses: ok(schemas.incrementAnswer, 'The new value'),
    },
    incrementHandler(service),
  );
}

function getHandler(service: KvService): Handler {
  return async (context) => {
    const { consistency, encoding, revision: past } = checked(schemas.getQuery, context.req.query(), 'query');
    const conditions = preconditionsOf((name) => context.req.header(name), false);
    const serializable = consistency === 'serializable';
    const executor = executorOf(service, context);
    const { current, revision } = await readKey(executor, keyOf(context), past, serializable);
    const headers = { etag: tagOf(current.modRevision), vary: 'accept' };
    const status = statusOfRead(conditions, current.modRevision);
    if (status === 412) throw preconditionFailed('if-match', revision);
    if (status === 304) return new Response(null, { status, headers });
    if (!prefers(context.req.header('accept') ?? '', RAW, JSON_TYPE)) {
      const members = { ...stateMembers(current, encoding), revision };
      return jsonResponse(members, throttleOf(service), { headers });
    }
    return new Response(
      current.value.length > LARGE_VALUE_BYTES ? asStream(current.value) : new Uint8Array(current.value),
      {
        headers: {
          ...headers,
          'content-type': RAW,
          'content-length': String(current.value.length),
          'seaworthy-revision': String(revision),
          'seaworthy-create-revision': String(current.createRevision),
          'seaworthy-mod-revision': String(current.modRevision),
          'seaworthy-version': String(current.version),
        },
      },
    );
  };
}

function valueHandler(service: KvService, op: 'put' | 'append'): Handler {
  return async (context) => {
    const [key, idempotencyKey] = [keyOf(context), idempotencyKeyOf(context)];
    const conditions = preconditionsOf((name) => context.req.header(name), true);
    const { lease = 0 } = op === 'put' ? checked(schemas.putQuery, context.req.query(), 'query') : {};
    const isPlain = conditions === null && lease === 0;
    return await withBody(service, context, [JSON_TYPE, RAW], async (read, type) => {
      // The body is stored unchanged, so the response may carry an ETag (RFC 9110 §9.3.4).
      const headers = (revision: number): Record<string, string> =>
        type === RAW && op === 'put' ? { etag: tagOf(revision) } : {};
      if (type === RAW && isPlain) {
        const answer = await send(service, context, await readCommand(read, op, key, idempotencyKey));
        return writeResponse(answer, headers(answer.revision));
      }
      const value = type === RAW ? await read() : await readValue(service, read);
      if (isPlain) return writeResponse(await execute(service, context, { op, key, value }, idempotencyKey));
      if (op === 'put' && lease === 0 && isCreation(conditions)) {
        // A `cas` does the same as the transaction below, with less work.
        const creation = { op: 'cas', expected: null, key, value } as const;
        const answer = await execute(service, context, creation, idempotencyKey);
        if (!answer.succeeded) throw preconditionFailed('if-none-match', answer.revision);
        return writeResponse(answer, headers(answer.revision));
      }
      const action: Action =
        op === 'put'
          ? { do: op, key, value, lease, previous: false }
          : { do: op, key, value, previous: false };
      const { revision } = await change(service, context, conditions, only(action));
      return writeResponse({ succeeded: true, revision }, headers(revision));
    });
  };
}

function isCreation(conditions: Preconditions | null): boolean {
  return conditions?.['if-match'] === null && conditions['if-none-match'] === '*';
}

/** Executes a single-key transaction under the preconditions of the request. */
async function change(
  service: KvService,
  context: Context,
  conditions: Preconditions | null,
  transaction: Transaction,
): Promise<Done> {
  const idempotencyKey = idempotencyKeyOf(context);
  const whole = guarded(keyOf(context), conditions, transaction);
  const succeededIn = (answer: Answer): boolean => hasSucceeded(conditions, doneOf(answer));
  const run: Execute = (operation) => execute(service, context, operation, idempotencyKey, { succeededIn });
  return unguarded(conditions, await transact(run, whole, throttleOf(service)));
}

/** Reads the value from a JSON body. */
async function readValue(service: KvService, read: ReadBody): Promise<Uint8Array> {
  const document = await readDocument(await read(), throttleOf(service));
  const { value, encoding } = checked(schemas.putBody, document.root, 'body');
  return document.bytesOf('value', value, encoding);
}

/** Reads the body directly into the encoded command, which saves copying a large value. */
async function readCommand(
  read: ReadBody,
  op: 'put' | 'append',
  key: Uint8Array,
  idempotencyKey: IdempotencyKey,
): Promise<Uint8Array> {
  const blank = { op, key, value: new Uint8Array(0) };
  let command = blank.value;
  await read((length) => {
    const head = commandBytes(blank);
    // Zero only the header, because the value overwrites the rest. Zeroing a megabyte takes milliseconds, and many
    // uploads may start in one tick.
    command = Buffer.allocUnsafeSlow(head + length).fill(0, 0, head);
    writeCommand(blank, command);
    stampSession(command, idempotencyKey);
    return command.subarray(command.length - length);
  });
  return command;
}

function deleteHandler(service: KvService): Handler {
  return async (context) => {
    const [key, idempotencyKey] = [keyOf(context), idempotencyKeyOf(context)];
    const conditions = preconditionsOf((name) => context.req.header(name), true);
    if (conditions === null)
      return writeResponse(await execute(service, context, { op: 'delete', key }, idempotencyKey));
    const range = { key, end: null };
    const done = await change(service, context, conditions, only({ do: 'delete', range, previous: false }));
    return writeResponse({ succeeded: firstOf(done, 'delete').deleted > 0, revision: done.revision });
  };
}

function casHandler(service: KvService): Handler {
  return async (context) => {
    const [key, idempotencyKey] = [keyOf(context), idempotencyKeyOf(context)];
    const conditions = preconditionsOf((name) => context.req.header(name), true);
    return await withJson(service, context, schemas.casBody, async (members, document) => {
      const { expected: text, encoding } = members;
      const expected = text === null ? null : document.bytesOf('expected', text, encoding);
      const value = document.bytesOf('value', members.value, encoding);
      const { succeeded, revision, current } =
        conditions === null
          ? await execute(service, context, { op: 'cas', key, expected, value }, idempotencyKey)
          : withCurrent(await change(service, context, conditions, compareAndSet(key, expected, value)));
      if (succeeded) return writeResponse({ succeeded, revision });
      const state = current === null ? null : stateMembers(current, encoding);
      return jsonResponse({ succeeded, revision, current: state }, throttleOf(service));
    });
  };
}

function compareAndSet(key: Uint8Array, expected: Uint8Array | null, value: Uint8Array): Transaction {
  const comparison: Comparison = {
    range: { key, end: null },
    relation: 'equal',
    ...(expected === null ? { aspect: 'version', operand: 0 } : { aspect: 'value', operand: expected }),
  };
  const put: Action = { do: 'put', key, value, lease: 0, previous: false };
  return { if: [comparison], then: [put], else: [readOf(key)] };
}

function withCurrent(done: Done): Pick<Done, 'succeeded' | 'revision'> & { current: KeyState | null } {
  const { succeeded, revision } = done;
  return { succeeded, revision, current: succeeded ? null : stateIn(done) };
}

function incrementHandler(service: KvService): Handler {
  return async (context) => {
    const key = keyOf(context);
    const conditions = preconditionsOf((name) => context.req.header(name), true);
    return await withJson(service, context, schemas.incrementBody, async (members) => {
      const done = await change(service, context, conditions, only({ do: 'add', key, amount: members.by }));
      return Response.json(sumIn(done));
    });
  };
}

/** Wraps bytes in a stream, because `Response` would copy a plain array. */
function asStream(bytes: Uint8Array): ReadableStream<Uint8Array> {
  return new ReadableStream({
    start: (controller) => {
      controller.enqueue(bytes);
      controller.close();
    },
  });
}
