import { z } from '@hono/zod-openapi';
import { NO_SESSION } from '@seaworthy/client/wire';

import type { KvService } from '../../service/kv-service.ts';
import { execute, writeResponse } from './dispatch.ts';
import { HttpError } from './http-error.ts';
import type { Router } from './router.ts';
import { sessionAnswer, writeAnswer } from './schemas.ts';

const sessionParameters = z.object({
  session: z.string().openapi({ param: { name: 'session', in: 'path' }, type: 'integer' }),
});

/** The routes for sessions. */
export function addSessionRoutes(router: Router, service: KvService): void {
  router.add(
    {
      method: 'post',
      path: '/v1/sessions',
      summary: 'Open a session, in which a retried write takes effect only once',
      description:
        'Send writes with the headers Seaworthy-Session, Seaworthy-Sequence (from 1, unique for each write) and ' +
        'optionally Seaworthy-Floor (you have received the answers to all lower sequence numbers).',
      errors: ['not_leader', 'outcome_unknown'],
      responses: { 201: { description: 'Open', content: { 'application/json': { schema: sessionAnswer } } } },
    },
    async (context) => {
      const { session, revision } = await execute(service, context, { op: 'open-session' }, NO_SESSION);
      return Response.json({ session, revision }, { status: 201 });
    },
  );
  router.add(
    {
      method: 'delete',
      path: '/v1/sessions/{session}',
      summary: 'Close a session',
      request: { params: sessionParameters },
      errors: ['not_leader', 'session_expired', 'outcome_unknown'],
      responses: { 200: { description: 'Closed', content: { 'application/json': { schema: writeAnswer } } } },
    },
    async (context) => {
      const id = context.req.param('session') ?? '';
      const session = Number(id);
      if (!/^\d+$/.test(id) || session === 0 || !Number.isSafeInteger(session))
        throw new HttpError(
          'invalid_request',
          `expected a session number from 1, found ${JSON.stringify(id)}`,
        );
      const idempotencyKey = { session, sequence: 0, floor: 0 };
      return writeResponse(await execute(service, context, { op: 'close-session' }, idempotencyKey));
    },
  );
}
