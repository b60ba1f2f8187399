/**
 * A linearizable, durable key-value server on Raft: the parts of the daemon `seaworthy-server`, for use within a
 * program.
 *
 * @packageDocumentation
 */
export type { Address } from '@seaworthy/replica/internal';
export { createHttpApi, type HttpApiOptions } from './api/listener/http-api.ts';
export { HttpError, type HttpErrorCode } from './api/http/http-error.ts';
export type { Operations } from './api/http/operations-routes.ts';
export type { Check, ServerStatus } from './health/status.ts';
export type { ClientSocket, ClientSocketHandlers } from './api/native/client-socket.ts';
export { NativeApi, type NativeApiOptions, type ProtocolViolation } from './api/native/native-api.ts';
export type { ClientApis } from './api/listener/client-listener.ts';
export type { LiveFeed, CutLink, Faults, LiveFeedOptions, Viewer } from './api/live/live-feed.ts';
export type { NodeProbe, NodeReport } from './health/node-report.ts';
export type { SeenEvent } from './health/event-ring.ts';
export { MembershipError, type ChangeRefusal, type StartRefusal } from '@seaworthy/replica/internal';
export { type KvServer, startServer } from './server/kv-server.ts';
export type { KvServerOptions } from './server/server-options.ts';
export type { OpenStorage } from '@seaworthy/replica/internal';
export type { Warning } from '@seaworthy/replica/internal';
export type { KvNode } from './service/kv-node.ts';
export { KvService } from './service/kv-service.ts';
export type { ServerCall, ServerInterceptor, ServerOperation } from './service/intercept/interceptor.ts';
export type { Caller } from './service/auth/caller.ts';
export type { RequestContext } from './service/request-context.ts';
export type { Authorise, KvServiceOptions } from './service/service-options.ts';
export type { ReplyCallback } from './util/reply-callback.ts';
export type { RateLimits } from './admission/rate-limiter.ts';
export type { FindUrl } from './service/refusals.ts';
export { KvStateMachine } from './machine/kv-state-machine.ts';
export type { StateLayout } from './machine/state-layout.ts';
export type { Settings } from './machine/entries/settings.ts';
export { SnapshotError } from './machine/snapshot/snapshot-records.ts';
