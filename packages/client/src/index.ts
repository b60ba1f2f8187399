/// <reference lib="esnext.disposable" preserve="true" />
/**
 * A client of a Seaworthy cluster: finds the leader, retries lost requests without applying them
 * twice, and reports when a write's outcome is unknown.
 *
 * @packageDocumentation
 */
export type {
  AccessControl,
  AccessRight,
  AccessStatus,
  NewToken,
  Permission,
  Role,
  RoleOptions,
  Token,
  TokenOptions,
  User,
  UserOptions,
} from './admin/access-control.ts';
export type { BackupHeader } from './backup/backup-types.ts';
export type { BackupOptions, BackupProgress } from './admin/backup/take-backup.ts';
export type { Bytes } from './keys/bytes.ts';
export type { Client } from './client.ts';
export { connect, createClient } from './connect.ts';
export type { Backoff } from './system/backoff.ts';
export {
  isSeaworthyError,
  SeaworthyError,
  type ClientErrorCode,
  type Outcome,
  type SeaworthyErrorCode,
  type SeaworthyErrorOptions,
  type ValueIssue,
} from './errors.ts';
export type { ClientEvents, ClientListener } from './connection/events.ts';
export type { ClientCall, ClientInterceptor } from './system/interceptor.ts';
export type { TransactionPlan } from './keys/backend.ts';
export type { Draft, DraftItem, DraftListOptions } from './keys/draft.ts';
export type { KeyValue } from './keys/key-value.ts';
export type { WrittenValue } from './keys/plain-item.ts';
export type { DeleteRangeResult } from './keys/delete-range.ts';
export type { IncrementResult, Keyspace } from './keys/keyspace.ts';
export type { Lease, LeaseOptions, ReleaseOptions } from './keys/lease.ts';
export type { ListOptions, RangeOptions } from './keys/list.ts';
export type { Lock, LockOptions } from './keys/lock.ts';
export type { TransactionPart, TransactionResult } from './keys/transaction-results.ts';
export type { Entries, PutManyOptions, PutManyResult } from './keys/many.ts';
export type { ExpiryOptions } from './keys/put-keys.ts';
export type { Expected, PutOptions, PutResult } from './keys/single.ts';
export type { KeyEvent, RevisionEvents, Watch, WatchOptions } from './keys/watch.ts';
export type { Mirror, MirrorChange, MirrorEvents, MirrorOptions } from './recipes/mirror.ts';
export type { Election, ElectionOptions, Leader, ObserveOptions } from './recipes/election.ts';
export type { Leadership } from './recipes/leadership.ts';
export type { Registration, RegistrationEvents } from './recipes/registration.ts';
export type { Permit, Semaphore, SemaphoreOptions } from './recipes/semaphore.ts';
export type { HeldLock } from './recipes/with-lock.ts';
export type { LeaderResult } from './admin/members/changes.ts';
export type { Member, MemberRole, Members } from './admin/members/member.ts';
export type { AddOptions, JoinProgress, Membership, WaitOptions } from './admin/members/membership.ts';
export type { Finding } from './admin/doctor.ts';
export type { CallOptions, ClientOptions, ConnectOptions, GetOptions } from './options.ts';
export type { ClusterUrl } from './system/cluster-url.ts';
export type {
  Cancel,
  ClientClock,
  ClientRandom,
  ConnectSocket,
  FetchJson,
  JsonAnswer,
  JsonRequest,
  RequestJson,
  Socket,
  SocketHandlers,
} from './system/ports.ts';
export type {
  CasResult,
  DeleteResult,
  ReadValue,
  Schema,
  StoredValue,
  WriteResult,
} from './keys/single-results.ts';
export type { ClientTlsOptions, Credentials } from './system/security.ts';
export type { EndpointStatus, ServerStatus, UnreachableServer } from './admin/status.ts';
export type { ClientSpan, ClientTracer } from './system/tracing.ts';
export type { ScopeOptions, TypedItem } from './typed/json-codec.ts';
export type { StandardSchema, Validation } from './typed/standard-schema.ts';
export type { TypedDraft } from './typed/typed-draft.ts';
export type { TypedMirror } from './typed/typed-mirror.ts';
export type { TypedCasResult, TypedPutResult, TypedScope } from './typed/typed-scope.ts';
export type { TypedEvent, TypedWatch } from './typed/typed-watch.ts';
export type { ErrorCode, MemberErrorCode } from './wire/index.ts';
