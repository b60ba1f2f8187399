import type { HttpBindings } from '@hono/node-server';
import {
  type Answer,
  commandBytes,
  encodeCommand,
  type ErrorReply,
  type IdempotencyKey,
  NO_SESSION,
  type Request as Operation,
  type Reply,
} from '@seaworthy/client/wire';
import type { Context } from 'hono';
import type { z } from 'zod';

import { callerOf, type Caller } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { isRefusal, refusal } from '../../service/refusals.ts';
import { apiErrorOf, type ApiError } from '../shared/api-error.ts';
import { encodeCommandInSteps, LARGE_VALUE_BYTES } from '../shared/encode-in-steps.ts';
import { checked } from '../shared/input.ts';
import { readDocument, type JsonDocument } from '../shared/json-document.ts';
import type { Execute } from '../shared/store-calls.ts';
import type { Throttle } from '../shared/work.ts';
import { HttpError } from './http-error.ts';
import { keyFromPath } from './range-query.ts';
import { mediaType, readBody, type Allocate, type Body } from './read-body.ts';
import { sessionHeaders } from './schemas.ts';

export const RAW = 'application/octet-stream';
export const JSON_TYPE = 'application/json';

export function keyOf({ req }: Context): Uint8Array {
  return keyFromPath(new URL(req.url).pathname.split('/')[3] ?? '');
}

/** The session that the headers name. Throws `invalid_request` if only part of it is named. */
export function idempotencyKeyOf({ req }: Context): IdempotencyKey {
  // Only these: there may be thousands of others.
  const names = Object.keys(sessionHeaders.shape);
  const given = Object.fromEntries(names.map((name) => [name, req.header(name)]));
  const headers = checked(sessionHeaders, given, 'headers');
  const session = headers['seaworthy-session'];
  const sequence = headers['seaworthy-sequence'];
  const floor = headers['seaworthy-floor'];
  if (session === undefined && sequence === undefined && floor === undefined) return NO_SESSION;
  if (session === undefined || sequence === undefined || session === 0 || sequence === 0)
    throw new HttpError(
      'invalid_request',
      'Seaworthy-Session and Seaworthy-Sequence are required together, both from 1',
    );
  return { session, sequence, floor: floor ?? 1 };
}

/** Carries out one operation. Throws {@link HttpError} if it was refused. */
export async function execute(
  service: KvService,
  context: Context,
  operation: Operation,
  idempotencyKey: IdempotencyKey,
): Promise<Answer> {
  const isLarge = commandBytes(operation) > LARGE_VALUE_BYTES;
  const encoded = isLarge
    ? await encodeCommandInSteps(operation, idempotencyKey, throttleOf(service))
    : encodeCommand(operation, idempotencyKey);
  return await send(service, context, encoded);
}

/** {@link execute} for those who know neither the service nor the request. */
export function executorOf(
  service: KvService,
  context: Context,
  idempotencyKey: IdempotencyKey = NO_SESSION,
): Execute {
  return (operation) => execute(service, context, operation, idempotencyKey);
}

export async function send(service: KvService, context: Context, encoded: Uint8Array): Promise<Answer> {
  const forwardWrites = shouldForward(service, context);
  return await new Promise<Answer>((resolve, reject) => {
    const respond = (reply: Reply): void => {
      if (reply.ok) resolve(reply.answer);
      else reject(redirected(reply.refusal, context.req.url));
    };
    service.execute(encoded, respond, { caller: callerIn(context), forwardWrites });
  });
}

/** Who sent a request. Where a program hands over one that came over no connection, it is somebody unknown. */
export function callerIn({ env, req }: Context): Caller {
  const { incoming } = (env ?? {}) as Partial<HttpBindings>;
  if (incoming !== undefined) return callerOf(incoming);
  return { door: 'http', from: '', authorization: req.header('authorization') };
}

/** Whether a follower is to pass a write on to the leader: as the client says, or where its redirection may lead nowhere. */
function shouldForward(service: KvService, { req }: Context): boolean {
  const header = req.header('seaworthy-pass-on');
  if (header !== undefined && header !== 'true' && header !== 'false')
    throw new HttpError(
      'invalid_request',
      `expected true or false for Seaworthy-Pass-On, found ${JSON.stringify(header)}`,
    );
  if (service.leads) return false;
  if (header !== undefined) return header === 'true';
  return !service.isAdvertised(req.header('host')) || isDowngrade(req.url, service.leaderUrl);
}

/** Whether a client that came by TLS would send its request again in clear if it were redirected. */
function isDowngrade(url: string, leaderUrl: string | null): boolean {
  return url.startsWith('https:') && leaderUrl?.startsWith('https:') === false;
}

/** Throws {@link HttpError} where the sender may not do everything. */
export async function requireRoot(service: KvService, context: Context, what: string): Promise<void> {
  await service.privileges.requireRoot(callerIn(context), what).catch(refused);
}

/** Throws a `ErrorReply` that the service rejected with as the error that it is. */
export function refused(thrown: unknown): never {
  throw isRefusal(thrown) ? apiErrorOf(thrown) : thrown;
}

/** The same, which sends the client to the leader if that is known. */
function redirected(refusal: ErrorReply, url: string): ApiError {
  const { code, message, leaderUrl } = refusal;
  const error = apiErrorOf(refusal);
  if (code !== 'not_leader' || leaderUrl === null || isDowngrade(url, leaderUrl)) return error;
  const { pathname, search } = new URL(url);
  const location = new URL(`${pathname}${search}`, leaderUrl).href;
  return new HttpError(code, message, { details: error.details, status: 307, headers: { location } });
}

export type ReadBody = (allocate?: Allocate) => Promise<Uint8Array>;

/**
 * Lets `answer` read the body of a write, unless it would be refused whatever the body is, and keeps the memory of the body until
 * there is an answer.
 */
export async function withBody(
  service: KvService,
  context: Context,
  types: readonly string[],
  answer: (read: ReadBody, type: string) => Promise<Response>,
): Promise<Response> {
  const { req } = context;
  const bytes = Number(req.header('content-length') ?? 0);
  const keyBytes = req.path.startsWith('/v1/kv/') ? keyOf(context).length : 0;
  // A short one without a key may be a transaction that only reads, which every node can do.
  const refused =
    keyBytes > 0 || bytes > LARGE_VALUE_BYTES
      ? service.refuseUnread(keyBytes, bytes, shouldForward(service, context))
      : null;
  if (refused !== null) throw redirected(refused, req.url);
  const type = requireMediaType(req.raw, types);
  requireWhole(req.header('content-encoding'), req.header('content-range'));
  const { valueBytes, frameBytes } = service.limits;
  if (type === RAW && bytes > valueBytes && bytes <= frameBytes) {
    const message = `the value has ${bytes} bytes; the maximum is ${valueBytes}`;
    throw apiErrorOf(service.refused(refusal('value_too_large', message)));
  }
  let body: Body | null = null;
  const read: ReadBody = async (allocate) => {
    body = await readBody(context, service.limits.frameBytes, service.memory, allocate);
    return body.bytes;
  };
  try {
    return await answer(read, type);
  } finally {
    (body as Body | null)?.free();
  }
}

/** {@link withBody} for what is JSON alone. */
export async function withJson<Schema extends z.ZodType>(
  service: KvService,
  context: Context,
  schema: Schema,
  answer: (members: z.infer<Schema>, document: JsonDocument) => Promise<Response>,
): Promise<Response> {
  return await withBody(service, context, [JSON_TYPE], async (read) => {
    const document = await readDocument(await read(), throttleOf(service));
    return await answer(checked(schema, document.root, 'body'), document);
  });
}

function requireMediaType(request: Request, allowed: readonly string[]): string {
  const type = mediaType(request);
  if (allowed.includes(type)) return type;
  throw new HttpError(
    'unsupported_media_type',
    `expected Content-Type ${allowed.join(' or ')}, found ${type === '' ? 'none' : type}`,
  );
}

/** What a body stands for would be stored as something else. */
function requireWhole(encoding = 'identity', range?: string): void {
  if (encoding.trim().toLowerCase() !== 'identity')
    throw new HttpError('unsupported_media_type', `unsupported Content-Encoding: ${encoding}`, {
      headers: { 'accept-encoding': 'identity' },
    });
  if (range !== undefined)
    throw new HttpError('invalid_request', 'Content-Range is not supported; send the whole value');
}

export function writeResponse(
  { succeeded, revision }: Pick<Answer, 'succeeded' | 'revision'>,
  headers: Readonly<Record<string, string>> = {},
): Response {
  return Response.json({ succeeded, revision }, { headers });
}

export function throttleOf({ memory }: KvService): Throttle {
  return (bytes) => memory.throttle(bytes);
}
