import { isReadOnly } from '@seaworthy/client/wire';

import type { KvService } from '../../service/kv-service.ts';
import { jsonResponse } from '../shared/json-text.ts';
import { AS_TEXT, doneMembers, itemsText } from '../shared/outcome-text.ts';
import { compact, countKeys, firstOf, only, query, readPage, transact } from '../shared/store-calls.ts';
import { readTransaction, refuseAll, transactionBody, transactionShell } from '../shared/transaction-body.ts';
import { inTurns } from '../shared/work.ts';
import { askerOf, markOf, turnsOf, withJson } from './dispatch.ts';
import { HttpError } from './http-error.ts';
import { rangeInQuery, withQuery } from './range-query.ts';
import { checked } from './read-body.ts';
import type { Api, Handler } from './router.ts';
import { jsonBody, ok, sessionHeaders } from './schemas.ts';
import * as schemas from './store-schemas.ts';

const OF_READS = [
  'not_leader',
  'key_too_long',
  'compacted',
  'future_revision',
  'upgrade_incomplete',
] as const;
const { OF_BODIES, OF_WRITES } = schemas;

/** The routes of more than a single key: ranges, transactions, and what is remembered. */
export function addStoreRoutes(api: Api, service: KvService): void {
  addRangeRoutes(api, service);
  api.add(
    {
      method: 'post',
      path: '/v1/txn',
      summary: 'Do several things at one revision, or none of them',
      description: 'Does `then` if all conditions in `if` hold, else `else`. No key may change twice.',
      request: { headers: sessionHeaders, body: jsonBody(transactionBody) },
      errors: [
        ...OF_READS,
        ...OF_WRITES,
        ...OF_BODIES,
        'value_too_large',
        'changed_twice',
        'not_a_number',
        'number_too_large',
        'lease_not_found',
        'lease_exists',
        'quota_exceeded',
      ],
      responses: ok(schemas.transactionAnswer, 'What was done'),
    },
    transactionHandler(service),
  );
  api.add(
    {
      method: 'post',
      path: '/v1/compact',
      summary: 'Forget what was before a revision',
      request: { headers: sessionHeaders, body: jsonBody(schemas.compactBody) },
      errors: [...OF_WRITES, ...OF_BODIES, 'compacted', 'future_revision'],
      responses: ok(schemas.compactAnswer, 'Forgotten'),
    },
    async (context) =>
      await withJson(service, context, schemas.compactBody, async ({ revision }) =>
        Response.json(await compact(askerOf(service, context, markOf(context)), revision)),
      ),
  );
}

function addRangeRoutes(api: Api, service: KvService): void {
  const path = '/v1/kv';
  api.add(
    {
      method: 'get',
      path,
      summary: 'List keys in the order of their bytes, page by page',
      request: { query: schemas.listQuery },
      errors: OF_READS,
      responses: ok(schemas.listAnswer, 'A page'),
    },
    listHandler(service),
  );
  api.add(
    {
      method: 'delete',
      path,
      summary: 'Delete a range of keys at one revision',
      description: 'The range must have a `prefix`, `from` or `to` that is not empty.',
      request: { headers: sessionHeaders, query: schemas.deleteQuery },
      errors: [...OF_WRITES, 'key_too_long'],
      responses: ok(schemas.deleteAnswer, 'The range is empty now'),
    },
    async (context) => {
      const given = checked(schemas.deleteQuery, context.req.query(), 'query');
      const empty = Object.entries(given).find(([, value]) => value === '')?.[0];
      if (empty !== undefined) throw new HttpError('invalid_request', `query: ${empty}: expected a value`);
      const range = rangeInQuery(context);
      refuseAll(range);
      const asker = askerOf(service, context, markOf(context));
      const done = await transact(asker, only({ do: 'delete', range, previous: false }));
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
    const [asker, turn] = [askerOf(service, context), turnsOf(service)];
    if (given.count) return Response.json(await countKeys(asker, { range, revision, serializable }, turn));
    const page = await readPage(asker, { range, limit, revision, reverse, keysOnly, serializable });
    const goOn = (next: Uint8Array): string =>
      withQuery(context, { [reverse ? 'to' : 'from']: next, revision: page.revision });
    const items = itemsText(page.items, { ...AS_TEXT, encoding }, !keysOnly);
    const next = page.next === null ? null : goOn(page.next);
    return jsonResponse({ revision: page.revision, items, next }, turn);
  };
}

function transactionHandler(service: KvService): Handler {
  return async (context) => {
    const mark = markOf(context);
    return await withJson(service, context, transactionShell, async (members, document) => {
      const { encoding, keyEncoding, ...plain } = members;
      const form = { encoding, keyEncoding };
      const transaction = await inTurns(readTransaction(document, plain, form), turnsOf(service));
      const asker = askerOf(service, context, mark);
      // What a session asks for is answered the same way whenever it is repeated, which only the log can do.
      const isRead = mark.session === 0 && isReadOnly(transaction);
      const turn = turnsOf(service);
      const done = isRead ? await query(asker, transaction) : await transact(asker, transaction, turn);
      return jsonResponse(doneMembers(transaction, done, form), turn);
    });
  };
}
