import type { HttpBindings } from '@hono/node-server';
import type { Context, Hono } from 'hono';

import { alwaysWritable, Semaphore } from '../../admission/semaphore.ts';
import { withScheme, type Caller } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { requestBytes } from '../grpc/decoded-bytes.ts';
import { isLong, longJson } from '../grpc/long-message.ts';
import { fromJson, toJson } from '../grpc/message-json.ts';
import { MAX_MESSAGE_BYTES, noMemory, UNCOUNTED_BYTES } from '../grpc/message-reader.ts';
import {
  endsByItself,
  type CallContext,
  type Incoming,
  type Method,
  type Outgoing,
  type StreamMethod,
} from '../grpc/method.ts';
import { asGrpcError, GRPC, GrpcError, noMemoryForStream, type GrpcCode } from '../grpc/status.ts';
import { callerIn, isClosed, throttleOf } from '../http/dispatch.ts';
import { markEndless } from '../http/endless-responses.ts';
import { holdForResponse } from '../http/hold-for-response.ts';
import { HttpError } from '../http/http-error.ts';
import { readBody, type Body } from '../http/read-body.ts';
import { streamHeaders } from '../http/stream-headers.ts';
import { ApiError } from '../shared/api-error.ts';
import { MAX_EXACT_VALUES, readExactJson } from '../shared/json-document.ts';
import { parsedBytesOf } from '../shared/json-weight.ts';
import { abortable } from '../shared/work.ts';

/** The paths of etcd's JSON gateway under `/v3/`, and their gRPC methods. */
export const GATEWAY_PATHS: Readonly<Record<string, string>> = {
  'kv/range': 'etcdserverpb.KV/Range',
  'kv/put': 'etcdserverpb.KV/Put',
  'kv/deleterange': 'etcdserverpb.KV/DeleteRange',
  'kv/txn': 'etcdserverpb.KV/Txn',
  'kv/compaction': 'etcdserverpb.KV/Compact',
  watch: 'etcdserverpb.Watch/Watch',
  'lease/grant': 'etcdserverpb.Lease/LeaseGrant',
  'lease/revoke': 'etcdserverpb.Lease/LeaseRevoke',
  'kv/lease/revoke': 'etcdserverpb.Lease/LeaseRevoke',
  'lease/keepalive': 'etcdserverpb.Lease/LeaseKeepAlive',
  'lease/timetolive': 'etcdserverpb.Lease/LeaseTimeToLive',
  'kv/lease/timetolive': 'etcdserverpb.Lease/LeaseTimeToLive',
  'lease/leases': 'etcdserverpb.Lease/LeaseLeases',
  'kv/lease/leases': 'etcdserverpb.Lease/LeaseLeases',
  'cluster/member/add': 'etcdserverpb.Cluster/MemberAdd',
  'cluster/member/remove': 'etcdserverpb.Cluster/MemberRemove',
  'cluster/member/update': 'etcdserverpb.Cluster/MemberUpdate',
  'cluster/member/list': 'etcdserverpb.Cluster/MemberList',
  'cluster/member/promote': 'etcdserverpb.Cluster/MemberPromote',
  'maintenance/alarm': 'etcdserverpb.Maintenance/Alarm',
  'maintenance/status': 'etcdserverpb.Maintenance/Status',
  'maintenance/defragment': 'etcdserverpb.Maintenance/Defragment',
  'maintenance/hash': 'etcdserverpb.Maintenance/HashKV',
  'maintenance/hashkv': 'etcdserverpb.Maintenance/HashKV',
  'maintenance/downgrade': 'etcdserverpb.Maintenance/Downgrade',
  'maintenance/snapshot': 'etcdserverpb.Maintenance/Snapshot',
  'maintenance/transfer-leadership': 'etcdserverpb.Maintenance/MoveLeader',
  'auth/enable': 'etcdserverpb.Auth/AuthEnable',
  'auth/disable': 'etcdserverpb.Auth/AuthDisable',
  'auth/status': 'etcdserverpb.Auth/AuthStatus',
  'auth/authenticate': 'etcdserverpb.Auth/Authenticate',
  'auth/user/add': 'etcdserverpb.Auth/UserAdd',
  'auth/user/get': 'etcdserverpb.Auth/UserGet',
  'auth/user/list': 'etcdserverpb.Auth/UserList',
  'auth/user/delete': 'etcdserverpb.Auth/UserDelete',
  'auth/user/changepw': 'etcdserverpb.Auth/UserChangePassword',
  'auth/user/grant': 'etcdserverpb.Auth/UserGrantRole',
  'auth/user/revoke': 'etcdserverpb.Auth/UserRevokeRole',
  'auth/role/add': 'etcdserverpb.Auth/RoleAdd',
  'auth/role/get': 'etcdserverpb.Auth/RoleGet',
  'auth/role/list': 'etcdserverpb.Auth/RoleList',
  'auth/role/delete': 'etcdserverpb.Auth/RoleDelete',
  'auth/role/grant': 'etcdserverpb.Auth/RoleGrantPermission',
  'auth/role/revoke': 'etcdserverpb.Auth/RoleRevokePermission',
  'lock/lock': 'v3lockpb.Lock/Lock',
  'lock/unlock': 'v3lockpb.Lock/Unlock',
  'election/campaign': 'v3electionpb.Election/Campaign',
  'election/proclaim': 'v3electionpb.Election/Proclaim',
  'election/leader': 'v3electionpb.Election/Leader',
  'election/observe': 'v3electionpb.Election/Observe',
  'election/resign': 'v3electionpb.Election/Resign',
};

const STATUS: Readonly<Record<GrpcCode, number>> = {
  ok: 200,
  canceled: 499,
  unknown: 500,
  invalidArgument: 400,
  deadlineExceeded: 504,
  notFound: 404,
  permissionDenied: 403,
  resourceExhausted: 429,
  failedPrecondition: 400,
  outOfRange: 400,
  unimplemented: 501,
  internal: 500,
  unavailable: 503,
  dataLoss: 500,
  unauthenticated: 401,
};

/** The maximum number of messages in the request body of a stream. They are all handled in one tick. */
const MAX_STREAM_MESSAGES = 1_000;

/** The approximate maximum size of each piece in which a long answer is sent. */
const JSON_PIECE_BYTES = 1_048_576;

export interface GatewayOptions {
  readonly service: KvService;
  readonly methods: ReadonlyMap<string, Method>;
  /** Called with an error that no client caused. */
  readonly onInternal: (error: unknown) => void;
}

/** The routes of etcd's JSON gateway, which serves the gRPC methods as JSON over HTTP. */
export function addEtcdRoutes(app: Pick<Hono, 'post' | 'all'>, options: GatewayOptions): void {
  const { methods } = options;
  const streams = Semaphore.of(() => Infinity);
  for (const [path, name] of Object.entries(GATEWAY_PATHS)) {
    const method = methods.get(`/${name}`);
    if (method === undefined) throw new RangeError(`there is no method ${name}`);
    for (const route of [`/v3/${path}`, `/v3beta/${path}`]) {
      app.post(route, (context) => answer(context, method, options, streams));
      app.all(route, ({ req }) =>
        new HttpError('method_not_allowed', `${req.path} allows POST, not ${req.method}`, {
          headers: { allow: 'POST' },
        }).toResponse(),
      );
    }
  }
}

async function answer(
  context: Context,
  method: Method,
  options: GatewayOptions,
  streams: Semaphore,
): Promise<Response> {
  const { memory, memoryGuard } = options.service;
  const earlier = untilFirstInLine(context);
  if (earlier !== null) await earlier;
  // Base64 makes the bytes a third longer.
  const body = await readBody(context, 2 * MAX_MESSAGE_BYTES, memory);
  body.free();
  let heldBytes = body.bytes.length > UNCOUNTED_BYTES ? body.bytes.length : 0;
  if (heldBytes > 0 && !memory.hold(heldBytes)) return errorResponse(noMemory());
  try {
    if (method.kind === 'stream' || method.isLongRunning) {
      if (!memoryGuard.admitsAnother('feed', streams.taken)) throw noMemoryForStream();
      onClose(context, streams.enter());
    }
    if (!endsByItself(method)) markEndless(context);
    const requests = await requestsIn(body, method, options.service);
    const decodedBytes = requestBytes(body.bytes.length, requests);
    if (decodedBytes > Math.max(UNCOUNTED_BYTES, heldBytes)) {
      memory.release(heldBytes);
      heldBytes = 0;
      if (!memory.hold(decodedBytes)) throw noMemory();
      heldBytes = decodedBytes;
    }
    const { signal } = context.req.raw;
    // etcd's gateway forwards headers with this prefix as gRPC metadata.
    const needsLeader = context.req.header('grpc-metadata-hasleader') === 'true';
    const call = {
      caller: etcdCallerIn(context),
      needsLeader,
      whenWritable: alwaysWritable,
      onSent: (listener: () => void) => onClose(context, listener),
      // The signal alone would miss a connection that closed while the request was queued.
      isCancelled: () => signal.aborted || isClosed(context),
    };
    if (method.kind === 'stream') return answerInLines(method, requests, call, context, options.onInternal);
    const onGone = (listener: () => void): void =>
      signal.aborted ? listener() : signal.addEventListener('abort', listener);
    const response = await method.answer(requests[0], call, onGone);
    if (isLong(response))
      return answerInSteps(longJson(method.response, response as Record<string, unknown>), context, options);
    return new Response(toJson(method.response, response as object), {
      headers: { 'content-type': 'application/json' },
    });
  } catch (error) {
    if (error instanceof ApiError) throw error;
    return errorResponse(asGrpcError(error, options.onInternal));
  } finally {
    memory.release(heldBytes);
  }
}

/**
 * Makes a pipelined request wait, unread, until the earlier responses have been sent. Its response could not leave
 * before them, and would meanwhile hold memory for which they may be waiting.
 */
function untilFirstInLine({ env }: Context): Promise<unknown> | null {
  const { outgoing } = (env ?? {}) as Partial<HttpBindings>;
  return outgoing?.socket === null ? new Promise((resolve) => outgoing.once('socket', resolve)) : null;
}

function onClose({ env }: Context, listener: (() => void) | null): void {
  const { outgoing } = (env ?? {}) as Partial<HttpBindings>;
  if (outgoing === undefined || outgoing.closed) listener?.();
  else outgoing.once('close', () => listener?.());
}

function answerInSteps(
  pieces: Generator<string, void>,
  context: Context,
  { service, onInternal }: GatewayOptions,
): Response {
  const { output } = callerIn(context);
  let unwatch = (): void => undefined;
  const ended = new AbortController();
  const throttle = abortable(throttleOf(service), ended.signal);
  const release = (): void => {
    ended.abort();
    unwatch();
    pieces.return();
  };
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => {
      const end = (): void => {
        release();
        output?.reportDrop('the connection was closed: its list kept old values in memory');
        // Destroy the response directly. If the stream failed, Hono's server would print the error between the lines of
        // the log.
        const { outgoing } = (context.env ?? {}) as Partial<HttpBindings>;
        if (outgoing !== undefined) outgoing.destroy();
        else controller.error(new GrpcError('resourceExhausted', 'the answer was not read in time'));
      };
      if (!isClosed(context)) unwatch = service.memoryGuard.watchAnswer(end);
    },
    cancel: release,
    pull: async (controller) => {
      holdForResponse(context, 0);
      await output?.untilAdmitted(JSON_PIECE_BYTES);
      if (ended.signal.aborted) return;
      let step: IteratorResult<string, void>;
      try {
        step = pieces.next();
      } catch (error) {
        release();
        // The status is already sent, so only a truncated body can signal the error.
        return controller.error(asGrpcError(error, onInternal));
      }
      if (step.done === true) {
        release();
        return controller.close();
      }
      holdForResponse(context, step.value.length);
      controller.enqueue(Buffer.from(step.value));
      await throttle(step.value.length);
    },
  });
  return new Response(body, { headers: { 'content-type': 'application/json' } });
}

function errorResponse({ code, message }: GrpcError): Response {
  return Response.json({ error: message, message, code: GRPC[code] }, { status: STATUS[code] });
}

/** etcd's clients send a bare token, without the `Bearer` scheme. */
function etcdCallerIn(context: Context): Caller {
  const caller = callerIn(context);
  const { authorization } = caller;
  return authorization === undefined ? caller : { ...caller, authorization: withScheme(authorization) };
}

/** Parses the messages in a request body. The body of a stream may have several, one after another. */
async function requestsIn(body: Body, method: Method, service: KvService): Promise<unknown[]> {
  const { parsed } = service.memory;
  const parsedBytes = parsedBytesOf(body.bytes, MAX_EXACT_VALUES * service.limitScale);
  if (parsedBytes > 0) await parsed.acquire(parsedBytes);
  try {
    return (await jsonIn(body, method, service)).map((value) => fromJson(method.request, value));
  } finally {
    parsed.release(parsedBytes);
  }
}

async function jsonIn({ bytes }: Body, { kind }: Method, service: KvService): Promise<readonly unknown[]> {
  try {
    return bytes.length === 0
      ? [{}]
      : await readExactJson(
          bytes,
          throttleOf(service),
          kind === 'stream' ? MAX_STREAM_MESSAGES : 1,
          service.limitScale,
        );
  } catch (error) {
    throw error instanceof ApiError ? new GrpcError('invalidArgument', error.message) : error;
  }
}

function* longLine({ response: type }: StreamMethod, response: unknown): Generator<string, void, undefined> {
  yield '{"result":';
  for (const piece of longJson(type, response as Record<string, unknown>)) if (piece !== '') yield piece;
  yield '}\n';
}

/** Responds with one line of JSON for each message, as soon as the message is produced. */
function answerInLines(
  method: StreamMethod,
  requests: unknown[],
  call: CallContext,
  context: Context,
  onInternal: GatewayOptions['onInternal'],
): Response {
  const encoder = new TextEncoder();
  let incoming: Incoming | null = null;
  let isOver = false;
  let queuedBytes = 0;
  let hasCapacity = (): boolean => true;
  /** The lines that have yet to be written, oldest first. A long line is encoded only as fast as the client reads. */
  const lines: Iterator<string, void>[] = [];
  let writeLines = (): void => undefined;
  const backpressure = new Semaphore(() => hasCapacity());
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => {
      hasCapacity = () => lines.length === 0 && (controller.desiredSize ?? 0) > 0;
      const enqueue = (text: string): void => {
        const bytes = encoder.encode(text);
        holdForResponse(context, (queuedBytes += bytes.length));
        controller.enqueue(bytes);
      };
      writeLines = () => {
        while (lines.length > 0 && (controller.desiredSize ?? 0) > 0) {
          const step = lines[0]?.next();
          if (step?.done === false) enqueue(step.value);
          else if (lines.shift() !== undefined && lines.length === 0 && isOver) controller.close();
        }
      };
      const write = (line: string): void => {
        if (lines.length === 0) enqueue(`${line}\n`);
        else lines.push([`${line}\n`].values());
      };
      const end = (): void => {
        if (isOver) return;
        isOver = true;
        if (lines.length === 0) controller.close();
        backpressure.close();
      };
      const outgoing: Outgoing = {
        send: (response) => {
          try {
            if (isOver) return;
            if (!isLong(response)) return write(`{"result":${toJson(method.response, response as object)}}`);
            lines.push(longLine(method, response));
            writeLines();
          } catch (error) {
            outgoing.fail(error);
          }
        },
        sendShared: (shared, own) => outgoing.send({ ...shared.draft, ...own.draft }),
        end,
        fail: (error) => {
          if (isOver) return;
          const { code, message } = asGrpcError(error, onInternal);
          const status = { code: GRPC[code], grpc_code: GRPC[code], http_code: STATUS[code], message };
          write(JSON.stringify({ error: status }));
          end();
          incoming?.onGone();
        },
      };
      incoming = method.open(outgoing, { ...call, whenWritable: backpressure.take });
      // Empty the list, which the stream's callbacks would otherwise keep for as long as the stream lasts.
      for (const request of requests.splice(0)) if (!isOver) incoming.onMessage(request);
      incoming.onEnd();
    },
    pull: () => {
      holdForResponse(context, (queuedBytes = 0));
      writeLines();
      backpressure.release();
    },
    cancel: () => {
      // A response may still be in flight, and writing to a cancelled stream throws.
      isOver = true;
      lines.length = 0;
      incoming?.onGone();
      backpressure.close();
    },
  });
  return new Response(body, { headers: streamHeaders(context, 'application/json') });
}
