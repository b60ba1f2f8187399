import type { RouteConfig } from '@hono/zod-openapi';
import { type Change, type ChangeRefusal, MembershipError } from '@seaworthy/replica/internal';
import type { Context } from 'hono';

import type { RequestMemory } from '../../admission/request-memory.ts';
import type { KvService } from '../../service/kv-service.ts';
import { checked, parseJson } from '../shared/input.ts';
import { callerIn, refused, requireRoot } from './dispatch.ts';
import { HttpError, type HttpErrorCode } from './http-error.ts';
import * as schemas from './member-schemas.ts';
import { readBody } from './read-body.ts';
import type { Handler, Router } from './router.ts';

/** Executes a membership change on the leader, from any node. Rejects with a {@link MembershipError}. */
export type ChangeMembers = (change: Change) => Promise<unknown>;

const MAX_BODY_BYTES = 16_384;

const json = (schema: (typeof schemas)[keyof typeof schemas]) => ({ 'application/json': { schema } });
const listed: RouteConfig['responses'] = {
  200: { description: 'The members', content: json(schemas.memberList) },
};

const CODES: Readonly<Record<ChangeRefusal, HttpErrorCode>> = {
  member_not_found: 'member_not_found',
  quorum_at_risk: 'quorum_at_risk',
  change_in_progress: 'change_in_progress',
  node_unreachable: 'node_unreachable',
  not_joinable: 'not_joinable',
  no_leader: 'not_leader',
  outcome_unknown: 'outcome_unknown',
  invalid_request: 'invalid_request',
};

const CHANGE_ERRORS = [
  'unauthenticated',
  'permission_denied',
  'not_leader',
  'member_not_found',
  'quorum_at_risk',
  'change_in_progress',
  'outcome_unknown',
] as const;

/** The membership routes. Any node accepts them and forwards the request to the leader. */
export function addMemberRoutes(router: Router, change: ChangeMembers, service: KvService): void {
  const { memory } = service;
  const requestChange = async (context: Context, request: Change): Promise<unknown> => {
    const what = `member-${request.type}`;
    if (request.type !== 'list') await requireRoot(service, context, what);
    try {
      if (request.type === 'list') return await change(request);
      const [caller, name] = [callerIn(context), nameIn(request)];
      const { privileges } = service;
      const replaced = 'replaces' in request ? request.replaces : null;
      // A replacement also removes a member, which a rule about removals must be able to refuse.
      const done = await privileges.intercept(caller, what, name, () =>
        replaced === null
          ? change(request)
          : privileges.intercept(caller, 'member-remove', replaced, () => change(request)),
      );
      privileges.noteDone(caller, what, name);
      if (replaced !== null) privileges.noteDone(caller, 'member-remove', replaced);
      return done;
    } catch (error) {
      if (!(error instanceof MembershipError)) return refused(error);
      const code = error.code in CODES ? CODES[error.code as ChangeRefusal] : 'internal';
      throw new HttpError(code, error.message);
    }
  };
  const list = async (context: Context): Promise<Response> =>
    Response.json(await requestChange(context, { type: 'list' }));
  router.add(
    {
      method: 'get',
      path: '/v1/members',
      summary: 'List the members',
      errors: ['not_leader'],
      responses: listed,
    },
    list,
  );
  router.add(
    {
      method: 'post',
      path: '/v1/members',
      summary: 'Add a node that was started with --wait-to-be-added',
      description:
        'The node starts as a learner and is promoted automatically once it has caught up, unless `role` is `learner`.',
      request: { body: { required: true, content: json(schemas.addBody) } },
      errors: [...CHANGE_ERRORS, 'node_unreachable', 'not_joinable', 'frame_too_large'],
      responses: { 202: { description: 'The node was added', content: json(schemas.addAnswer) } },
    },
    async (context) => {
      const { replaces = null, ...wanted } = checked(schemas.addBody, await bodyOf(context, memory), 'body');
      const added = await requestChange(context, { type: 'add', ...wanted, replaces });
      return Response.json(added, { status: 202 });
    },
  );
  const ofMember = {
    request: { params: schemas.memberParameters },
    errors: CHANGE_ERRORS,
    responses: listed,
  };
  router.add(
    { method: 'delete', path: '/v1/members/{id}', summary: 'Remove a member', ...ofMember },
    async (context) => {
      await requestChange(context, { type: 'remove', id: idOf(context) });
      return await list(context);
    },
  );
  router.add(
    { method: 'post', path: '/v1/members/{id}/promote', summary: 'Make a learner a voter', ...ofMember },
    async (context) => {
      await requestChange(context, { type: 'promote', id: idOf(context), replaces: null });
      return await list(context);
    },
  );
  router.add(
    {
      method: 'post',
      path: '/v1/leader',
      summary: 'Transfer leadership to another voter',
      request: { body: { required: true, content: json(schemas.leaderBody) } },
      errors: [...CHANGE_ERRORS, 'frame_too_large'],
      responses: { 200: { description: 'The new leader', content: json(schemas.leaderAnswer) } },
    },
    async (context) => {
      const { to } = checked(schemas.leaderBody, await bodyOf(context, memory), 'body');
      return Response.json(await requestChange(context, { type: 'lead', to: to ?? null }));
    },
  );
}

/** The member or address that a change concerns. */
export function nameIn(change: Change): string {
  return 'id' in change
    ? change.id
    : 'address' in change
      ? change.address
      : 'to' in change
        ? (change.to ?? '')
        : '';
}

async function bodyOf(context: Context, memory: RequestMemory): Promise<unknown> {
  const body = await readBody(context, MAX_BODY_BYTES, memory);
  body.free();
  return body.bytes.length === 0 ? {} : parseJson(body.bytes);
}

function idOf(context: Parameters<Handler>[0]): string {
  return context.req.param('id') ?? '';
}
