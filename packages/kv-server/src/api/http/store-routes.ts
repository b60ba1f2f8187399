import { isReadOnly } from '@seaworthy/client/wire';

import type { KvService } from '../../service/kv-service.ts';
import { checked } from '../shared/input.ts';
import { refuseAll } from '../shared/key-range.ts';
import { AS_TEXT, doneMembers, itemsText } from '../shared/outcome-text.ts';
import {
  compact,
  countKeys,
  executeLarge,
  firstOf,
  only,
  readPage,
  transact,
} from '../shared/store-calls.ts';
import { readTransaction, transactionBody, transactionShell } from '../shared/transaction-body.ts';
import { runInSteps } from '../shared/work.ts';
import { executorOf, idempotencyKeyOf, throttleOf, withJson } from './dispatch.ts';
import { HttpError } from './http-error.ts';
import { jsonResponse } from './json-response.ts';
import { rangeInQuery, withQuery } from './range-query.ts';
import type { Handler, Router } from './router.ts';
import { jsonBody, ok, sessionHeaders } from './schemas.ts';
import * as schemas from './store-schemas.ts';

const READ_ERRORS = [
  'not_leader',
  'key_too_long',
  'compacted',
  'future_revision',
  'upgrade_incomplete',
] as const;
const { BODY_ERRORS, WRITE_ERRORS } = schemas;

/** The routes of ranges, transactions and compaction. */
export function addStoreRoutes(router: Router, service: KvService): void {
  addRangeRoutes(router, service);
  router.add(
    {
      method: 'post',
      path: '/v1/txn',
      summary: 'Run a transaction atomically, at one revision',
      description: 'Runs `then` if all conditions in `if` hold, otherwise `else`. No key may change twice.',
      request: { headers: sessionHeaders, body: jsonBody(transactionBody) },
      errors: [
        ...READ_ERRORS,
        ...WRITE_ERRORS,
        ...BODY_ERRORS,
        'value_too_large',
        'changed_twice',
        'not_a_number',
        'number_too_large',
        'lease_not_found',
        'lease_exists',
        'quota_exceeded',
        'store_corrupt',
      ],
      responses: ok(schemas.transactionAnswer, 'The result of the transaction'),
    },
    transactionHandler(service),
  );
  router.add(
    {
      method: 'post',
      path: '/v1/compact',
      summary: 'Compact the history before a revision',
      request: { headers: sessionHeaders, body: jsonBody(schemas.compactBody) },
      errors: [...WRITE_ERRORS, ...BODY_ERRORS, 'compacted', 'future_revision'],
      responses: ok(schemas.compactAnswer, 'Compacted'),
    },
    async (context) =>
      await withJson(service, context, schemas.compactBody, async ({ revision }) =>
        Response.json(await compact(executorOf(service, context, idempotencyKeyOf(context)), revision)),
      ),
  );
}

function addRangeRoutes(router: Router, service: KvService): void {
  const path = '/v1/kv';
  router.add(
    {
      method: 'get',
      path,
      summary: 'List keys in byte order, with pagination',
      request: { query: schemas.listQuery },
      errors: READ_ERRORS,
      responses: ok(schemas.listAnswer, 'A page'),
    },
    listHandler(service),
  );
  router.add(
    {
      method: 'delete',
      path,
      summary: 'Delete a range of keys at one revision',
      description: 'The range must have a `prefix`, `from` or `to` that is not empty.',
      request: { headers: sessionHeaders, query: schemas.deleteQuery },
      errors: [...WRITE_ERRORS, 'key_too_long'],
      responses: ok(schemas.deleteAnswer, 'The range is empty now'),
    },
    async (context) => {
      const given = checked(schemas.deleteQuery, context.req.query(), 'query');
      const empty = Object.entries(given).find(([, value]) => value === '')?.[0];
      if (empty !== undefined) throw new HttpError('invalid_request', `query: ${empty}: expected a value`);
      const range = rangeInQuery(context);
      refuseAll(range);
      const executor = executorOf(service, context, idempotencyKeyOf(context));
      const done = await transact(executor, only({ do: 'delete', range, previous: false }));
      const { deleted } = firstOf(done, 'delete');
      return Response.json({ succeeded: deleted > 0, revision: done.revision, deleted });
    },
  );
}

function listHandler(service: KvService): Handler {
  return async (context) => {
    const given = checked(schemas.listQuery, context.req.query(), 'query');
    const { limit = 0, revision = 0, reverse, keysOnly, encoding } = given;
    const serializable = given.consistency === 'serializable';
    const range = rangeInQuery(context);
    const [executor, throttle] = [executorOf(service, context), throttleOf(service)];
    if (given.count)
      return Response.json(await countKeys(executor, { range, revision, serializable }, throttle));
    const page = await readPage(executor, { range, limit, revision, reverse, keysOnly, serializable });
    const nextPageUrl = (next: Uint8Array): string =>
      withQuery(context, { [reverse ? 'to' : 'from']: next, revision: page.revision });
    const items = itemsText(page.items, { ...AS_TEXT, encoding }, !keysOnly);
    const next = page.next === null ? null : nextPageUrl(page.next);
    return jsonResponse({ revision: page.revision, items, next }, throttle);
  };
}

function transactionHandler(service: KvService): Handler {
  return async (context) => {
    const idempotencyKey = idempotencyKeyOf(context);
    return await withJson(service, context, transactionShell, async (members, document) => {
      const { encoding, keyEncoding, ...plain } = members;
      const form = { encoding, keyEncoding };
      const transaction = await runInSteps(readTransaction(document, plain, form), throttleOf(service));
      const executor = executorOf(service, context, idempotencyKey);
      // A transaction in a session goes through the log even if it only reads, because a retry must get the same
      // response.
      const isRead = idempotencyKey.session === 0 && isReadOnly(transaction);
      const throttle = throttleOf(service);
      const done = await executeLarge(executor, isRead ? 'query' : 'txn', transaction, throttle);
      return jsonResponse(doneMembers(transaction, done, form), throttle);
    });
  };
}
