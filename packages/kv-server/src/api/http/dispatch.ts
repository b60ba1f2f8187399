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
import { storedBytesIn } from '../../service/read.ts';
import { isRefusal, refusal } from '../../service/refusals.ts';
import type { RequestContext } from '../../service/request-context.ts';
import { apiErrorOf, type ApiError } from '../shared/api-error.ts';
import { encodeCommandInSteps, LARGE_VALUE_BYTES } from '../shared/encode-in-steps.ts';
import { checked } from '../shared/input.ts';
import { MAX_VALUES, readDocument, type JsonDocument } from '../shared/json-document.ts';
import { parsedBytesOf } from '../shared/json-weight.ts';
import type { Execute } from '../shared/store-calls.ts';
import type { Throttle } from '../shared/work.ts';
import { holdForResponse } from './hold-for-response.ts';
import { HttpError } from './http-error.ts';
import { keyFromPath } from './range-query.ts';
import { mediaType, readBody, type Allocate, type Body } from './read-body.ts';
import { sessionHeaders } from './schemas.ts';

/** What a route may add to the context of its request. */
type Extras = Pick<RequestContext, 'cursor' | 'succeededIn'>;

export const RAW = 'application/octet-stream';
export const JSON_TYPE = 'application/json';

export function keyOf({ req }: Context): Uint8Array {
  // The last segment of a POST is its operation.
  const segments = new URL(req.url).pathname.split('/').slice(3, req.method === 'POST' ? -1 : undefined);
  return keyFromPath(segments.join('/'));
}

/** The idempotency key from the session headers. Throws `invalid_request` if they are incomplete. */
export function idempotencyKeyOf({ req }: Context): IdempotencyKey {
  // Copy only these headers, because a request may have thousands of others.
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

/** Executes one operation. Rejects with an {@link ApiError} if the service refuses it. */
export async function execute(
  service: KvService,
  context: Context,
  operation: Operation,
  idempotencyKey: IdempotencyKey,
  extras?: Extras,
): Promise<Answer> {
  const isLarge = commandBytes(operation) > LARGE_VALUE_BYTES;
  const encoded = isLarge
    ? await encodeCommandInSteps(operation, idempotencyKey, throttleOf(service))
    : encodeCommand(operation, idempotencyKey);
  return await send(service, context, encoded, extras);
}

/** Binds {@link execute} to a service and a request, for the store calls shared with other APIs. */
export function executorOf(
  service: KvService,
  context: Context,
  idempotencyKey: IdempotencyKey = NO_SESSION,
): Execute {
  return (operation, cursor) => execute(service, context, operation, idempotencyKey, { cursor });
}

export async function send(
  service: KvService,
  context: Context,
  encoded: Uint8Array,
  { cursor, succeededIn }: Extras = {},
): Promise<Answer> {
  // A redirect during a handover would lead to the node that is stopping.
  if (service.handoverGate.isClosed) await service.handoverGate.opened();
  const forwardWrites = shouldForward(context);
  const isCancelled = (): boolean => isClosed(context);
  holdForResponse(context, 0);
  return await new Promise<Answer>((resolve, reject) => {
    const respond = (reply: Reply): void => {
      if (!reply.ok) return reject(redirected(reply.refusal, context));
      holdForResponse(context, storedBytesIn(reply.answer));
      resolve(reply.answer);
    };
    service.execute(encoded, respond, {
      caller: callerIn(context),
      forwardWrites,
      isCancelled,
      cursor,
      succeededIn,
    });
  });
}

/**
 * Whether the connection of a request has closed. This checks the socket, because reading the request's signal would
 * build a whole `Request` object.
 */
export function isClosed({ env }: Context): boolean {
  return (env as Partial<HttpBindings> | undefined)?.incoming?.socket.destroyed === true;
}

/**
 * The caller of a request. A request that an embedding program passes in without a connection is not trusted:
 * only its `Authorization` header identifies it.
 */
export function callerIn({ env, req }: Context): Caller {
  const { incoming } = (env ?? {}) as Partial<HttpBindings>;
  if (incoming !== undefined) return callerOf(incoming);
  return { door: 'http', from: '', authorization: req.header('authorization') };
}

/**
 * Whether a follower forwards a write to the leader. It redirects the client only on request, because most HTTP clients
 * drop their credentials when they follow a redirect to another node.
 */
function shouldForward({ req }: Context): boolean {
  const header = req.header('seaworthy-pass-on') ?? 'true';
  if (header !== 'true' && header !== 'false')
    throw new HttpError(
      'invalid_request',
      `expected true or false for Seaworthy-Pass-On, found ${JSON.stringify(header)}`,
    );
  return header === 'true';
}

/** Whether a redirect would make a TLS client resend its request in plaintext. */
function isDowngrade(url: string, leaderUrl: string): boolean {
  return url.startsWith('https:') && !leaderUrl.startsWith('https:');
}

/** Rejects with an {@link ApiError} unless the caller has root privileges. */
export async function requireRoot(service: KvService, context: Context, what: string): Promise<void> {
  await service.privileges.requireRoot(callerIn(context), what).catch(refused);
}

/** Rethrows an `ErrorReply` of the service as an {@link ApiError}, and any other error unchanged. */
export function refused(thrown: unknown): never {
  throw isRefusal(thrown) ? apiErrorOf(thrown) : thrown;
}

/** Converts a refusal to an error; `not_leader` becomes a redirect if the client wants one and it is safe. */
function redirected(refusal: ErrorReply, context: Context): ApiError {
  const { url } = context.req;
  const { code, message, leaderUrl } = refusal;
  const error = apiErrorOf(refusal);
  if (code !== 'not_leader' || shouldForward(context)) return error;
  if (leaderUrl === null || isDowngrade(url, leaderUrl)) return error;
  const { pathname, search } = new URL(url);
  const location = new URL(`${pathname}${search}`, leaderUrl).href;
  return new HttpError(code, message, { details: error.details, status: 307, headers: { location } });
}

export type ReadBody = (allocate?: Allocate) => Promise<Uint8Array>;

/**
 * Refuses a write early if it would fail regardless of its body. Otherwise lets `answer` read the body, and keeps the
 * body's memory reserved until the response is ready.
 */
export async function withBody(
  service: KvService,
  context: Context,
  types: readonly string[],
  answer: (read: ReadBody, type: string) => Promise<Response>,
): Promise<Response> {
  const { req } = context;
  if (service.handoverGate.isClosed) await service.handoverGate.opened();
  const bytes = Number(req.header('content-length') ?? 0);
  const keyBytes = req.path.startsWith('/v1/kv/') ? keyOf(context).length : 0;
  // A small request without a key may be a read-only transaction, which any node can serve.
  const refused =
    keyBytes > 0 || bytes > LARGE_VALUE_BYTES
      ? service.refuseUnread(keyBytes, bytes, shouldForward(context))
      : null;
  if (refused !== null) throw redirected(refused, context);
  const type = requireMediaType(req.raw, types);
  requireWhole(req.header('content-encoding'), req.header('content-range'));
  const { valueBytes, frameBytes } = service.limits;
  if (type === RAW && bytes > valueBytes && bytes <= frameBytes) {
    const message = `the value has ${bytes} bytes; the maximum is ${valueBytes} (--max-value-bytes)`;
    throw apiErrorOf(service.refused(refusal('value_too_large', message)));
  }
  let body: Body | null = null;
  let parsedBytes = 0;
  const read: ReadBody = async (allocate) => {
    body = await readBody(context, service.limits.frameBytes, service.memory, allocate);
    if (type === JSON_TYPE) parsedBytes = parsedBytesOf(body.bytes, MAX_VALUES);
    if (parsedBytes > 0) await service.memory.parsed.acquire(parsedBytes);
    return body.bytes;
  };
  try {
    return await answer(read, type);
  } finally {
    (body as Body | null)?.free();
    service.memory.parsed.release(parsedBytes);
  }
}

/** {@link withBody} for routes that accept only JSON. */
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

/** Refuses compressed and partial bodies, which would be stored as if they were the whole plain value. */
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
