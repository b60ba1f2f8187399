import type { Context } from 'hono';

import type { KvService } from '../../service/kv-service.ts';
import { checked } from '../shared/input.ts';
import { grantLease, listLeases, renewLease, revokeLease, showLease } from '../shared/lease-calls.ts';
import { AS_TEXT } from '../shared/outcome-text.ts';
import type { Execute } from '../shared/store-calls.ts';
import { executorOf, idempotencyKeyOf, throttleOf, withJson } from './dispatch.ts';
import { HttpError } from './http-error.ts';
import { jsonResponse } from './json-response.ts';
import type { Router } from './router.ts';
import { jsonBody, ok, sessionHeaders } from './schemas.ts';
import * as schemas from './store-schemas.ts';

const { BODY_ERRORS, WRITE_ERRORS } = schemas;

/** The routes for leases. */
export function addLeaseRoutes(router: Router, service: KvService): void {
  const path = '/v1/leases';
  const writer = (context: Context): Execute => executorOf(service, context, idempotencyKeyOf(context));
  const one = { request: { params: schemas.leaseParameters, headers: sessionHeaders } };
  router.add(
    {
      method: 'post',
      path,
      summary: 'Grant a lease; keys attached to it are deleted when it ends',
      request: { headers: sessionHeaders, body: jsonBody(schemas.leaseBody) },
      errors: [...WRITE_ERRORS, ...BODY_ERRORS, 'lease_exists'],
      responses: ok(schemas.leaseAnswer, 'Granted', 201),
    },
    async (context) =>
      await withJson(service, context, schemas.leaseBody, async ({ ttlMs, lease = 0 }) =>
        Response.json(await grantLease(writer(context), ttlMs, lease), { status: 201 }),
      ),
  );
  router.add(
    {
      method: 'get',
      path,
      summary: 'List the leases',
      errors: ['not_leader', 'upgrade_incomplete'],
      responses: ok(schemas.leaseList, 'The ids of the leases'),
    },
    async (context) => Response.json(await listLeases(executorOf(service, context))),
  );
  router.add(
    {
      method: 'get',
      path: `${path}/{lease}`,
      summary: 'Show a lease',
      request: { params: schemas.leaseParameters, query: schemas.leaseQuery },
      errors: ['not_leader', 'lease_not_found', 'upgrade_incomplete'],
      responses: ok(schemas.leaseAnswer, 'The lease'),
    },
    async (context) => {
      const { keys } = checked(schemas.leaseQuery, context.req.query(), 'query');
      const lease = await showLease(executorOf(service, context), leaseOf(context), keys, AS_TEXT);
      return jsonResponse(lease, throttleOf(service));
    },
  );
  router.add(
    {
      method: 'post',
      path: `${path}/{lease}/renew`,
      summary: 'Renew a lease for its full time to live',
      ...one,
      errors: [...WRITE_ERRORS, 'lease_not_found'],
      responses: ok(schemas.leaseAnswer, 'Renewed'),
    },
    async (context) => Response.json(await renewLease(writer(context), leaseOf(context))),
  );
  router.add(
    {
      method: 'delete',
      path: `${path}/{lease}`,
      summary: 'Revoke a lease and delete its keys',
      ...one,
      errors: [...WRITE_ERRORS, 'lease_not_found'],
      responses: ok(schemas.deleteAnswer, 'Revoked'),
    },
    async (context) => Response.json(await revokeLease(writer(context), leaseOf(context))),
  );
}

function leaseOf({ req }: Context): number {
  const text = req.param('lease') ?? '';
  const lease = Number(text);
  if (/^\d+$/.test(text) && lease > 0 && Number.isSafeInteger(lease)) return lease;
  throw new HttpError('invalid_request', `expected a lease number from 1, found ${JSON.stringify(text)}`);
}
