import { z } from '@hono/zod-openapi';

import type { NodeProbe } from '../../health/node-report.ts';
import { statusAnswer } from '../../health/status.ts';
import { HttpError } from './http-error.ts';
import type { Operations } from './operations-routes.ts';
import type { Router } from './router.ts';
import { readinessAnswer } from './schemas.ts';

const answer = z
  .object({ status: statusAnswer, conditions: readinessAnswer.shape.conditions })
  .openapi('MemberStatus');

/**
 * The route that proxies a member's status. It is for clients that cannot reach the member directly, because they are
 * behind a load balancer or outside the member's network.
 */
export function addMemberStatusRoute(
  router: Router,
  probes: () => readonly NodeProbe[],
  operations: Operations,
): void {
  router.add(
    {
      method: 'get',
      path: '/v1/members/{id}/status',
      summary: 'Status and conditions of any member',
      description: 'This server queries the member over the peer network. No leader is needed.',
      request: { params: z.object({ id: z.string().openapi({ param: { name: 'id', in: 'path' } }) }) },
      errors: ['not_ready', 'member_not_found', 'node_unreachable'],
      responses: { 200: { description: 'Status', content: { 'application/json': { schema: answer } } } },
    },
    async ({ req }) => {
      const id = req.param('id') ?? '';
      const own = await operations.status(false);
      if (own === null) throw new HttpError('not_ready', 'this server is starting');
      const probe = probes().find(({ node }) => node === id);
      if (probe === undefined) throw new HttpError('member_not_found', `${id} is not the id of a member`);
      // No event has a number this high, so the report includes none.
      const { status, conditions } = await probe.look(Number.MAX_SAFE_INTEGER).catch((error: unknown) => {
        const why = error instanceof Error ? error.message : String(error);
        throw new HttpError('node_unreachable', `${id} does not answer ${own.node}: ${why}`, {
          details: { askedBy: own.node },
        });
      });
      return Response.json({ status, conditions });
    },
  );
}
