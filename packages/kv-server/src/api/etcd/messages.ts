/* The messages of etcd's v3 API, with the field names and field numbers that etcd's clients expect. */
import {
  bool,
  bytes,
  int64,
  later,
  list,
  longList,
  message,
  MessageType,
  oneOf,
  optional,
  string,
  uint32,
  uint64,
  type Draft,
  type Field,
  type Message,
} from '../grpc/message-type.ts';

export const header = new MessageType({
  cluster_id: uint64(1),
  member_id: uint64(2),
  revision: int64(3),
  raft_term: uint64(4),
});
export type Header = Draft<typeof header.fields>;

export const keyValue = new MessageType({
  key: bytes(1),
  create_revision: int64(2),
  mod_revision: int64(3),
  version: int64(4),
  value: bytes(5),
  lease: int64(6),
});
export type KeyValue = Draft<typeof keyValue.fields>;

const event = new MessageType({
  type: oneOf(1, ['PUT', 'DELETE']),
  kv: message(2, keyValue),
  prev_kv: message(3, keyValue),
});
export type Event = Draft<typeof event.fields>;

export const onlyHeader = new MessageType({ header: message(1, header) });
export const nothing = new MessageType({});

// KV

export const SORT = { none: 0, ascend: 1, descend: 2 } as const;
export const TARGETS = ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'] as const;

export const rangeRequest = new MessageType({
  key: bytes(1),
  range_end: bytes(2),
  limit: int64(3),
  revision: int64(4),
  sort_order: oneOf(5, ['NONE', 'ASCEND', 'DESCEND']),
  sort_target: oneOf(6, TARGETS),
  serializable: bool(7),
  keys_only: bool(8),
  count_only: bool(9),
  min_mod_revision: int64(10),
  max_mod_revision: int64(11),
  min_create_revision: int64(12),
  max_create_revision: int64(13),
});
export type RangeRequest = Message<typeof rangeRequest.fields>;

export const rangeResponse = new MessageType({
  header: message(1, header),
  kvs: longList(message(2, keyValue)),
  more: bool(3),
  count: int64(4),
});
export type RangeResponse = Draft<typeof rangeResponse.fields>;

export const rangeStreamResponse = new MessageType({ range_response: message(1, rangeResponse) });

export const putRequest = new MessageType({
  key: bytes(1),
  value: bytes(2),
  lease: int64(3),
  prev_kv: bool(4),
  ignore_value: bool(5),
  ignore_lease: bool(6),
});
export type PutRequest = Message<typeof putRequest.fields>;

export const putResponse = new MessageType({ header: message(1, header), prev_kv: message(2, keyValue) });
export type PutResponse = Draft<typeof putResponse.fields>;

export const deleteRequest = new MessageType({ key: bytes(1), range_end: bytes(2), prev_kv: bool(3) });
export type DeleteRequest = Message<typeof deleteRequest.fields>;

export const deleteResponse = new MessageType({
  header: message(1, header),
  deleted: int64(2),
  prev_kvs: longList(message(3, keyValue)),
});
export type DeleteResponse = Draft<typeof deleteResponse.fields>;

export const COMPARE_TARGETS = ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'] as const;

const compare = new MessageType({
  result: oneOf(1, ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL']),
  target: oneOf(2, COMPARE_TARGETS),
  key: bytes(3),
  version: optional(int64(4)),
  create_revision: optional(int64(5)),
  mod_revision: optional(int64(6)),
  value: optional(bytes(7)),
  lease: optional(int64(8)),
  range_end: bytes(64),
});
export type Compare = Message<typeof compare.fields>;

/** Operations and transactions are mutually recursive, so their types cannot be inferred. */
export interface RequestOp {
  readonly request_range: RangeRequest | undefined;
  readonly request_put: PutRequest | undefined;
  readonly request_delete_range: DeleteRequest | undefined;
  readonly request_txn: TxnRequest | undefined;
}
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export interface RequestOpDraft {
  readonly request_range?: Draft<typeof rangeRequest.fields>;
  readonly request_put?: Draft<typeof putRequest.fields>;
  readonly request_delete_range?: Draft<typeof deleteRequest.fields>;
}
export interface ResponseOp {
  readonly response_range?: RangeResponse | undefined;
  readonly response_put?: PutResponse | undefined;
  readonly response_delete_range?: DeleteResponse | undefined;
  readonly response_txn?: TxnResponse | undefined;
}
export interface TxnResponse {
  readonly header?: Header | undefined;
  readonly succeeded?: boolean | undefined;
  readonly responses?: readonly ResponseOp[] | undefined;
}

const requestOp: MessageType = new MessageType({
  request_range: message(1, rangeRequest),
  request_put: message(2, putRequest),
  request_delete_range: message(3, deleteRequest),
  request_txn: later(4, () => txnRequest as MessageType),
});

export const txnRequest: MessageType<{
  compare: Field<readonly Compare[], readonly Draft<typeof compare.fields>[]>;
  success: Field<readonly RequestOp[], readonly RequestOpDraft[]>;
  failure: Field<readonly RequestOp[], readonly RequestOpDraft[]>;
}> = new MessageType(
  {
    compare: list(message(1, compare)),
    success: list(later<RequestOp, RequestOpDraft>(2, () => requestOp)),
    failure: list(later<RequestOp, RequestOpDraft>(3, () => requestOp)),
  },
  'etcdserver: too many operations in txn request: ',
);

const responseOp: MessageType = new MessageType({
  response_range: message(1, rangeResponse),
  response_put: message(2, putResponse),
  response_delete_range: message(3, deleteResponse),
  response_txn: later(4, () => txnResponse as MessageType),
});

export const txnResponse: MessageType<{
  header: Field<Message<typeof header.fields> | undefined, Header | undefined>;
  succeeded: Field<boolean>;
  responses: Field<readonly ResponseOp[]>;
}> = new MessageType({
  header: message(1, header),
  succeeded: bool(2),
  responses: list(later<ResponseOp, ResponseOp>(3, () => responseOp)),
});

export const compactionRequest = new MessageType({ revision: int64(1), physical: bool(2) });

// Watch

const watchCreate = new MessageType({
  key: bytes(1),
  range_end: bytes(2),
  start_revision: int64(3),
  progress_notify: bool(4),
  filters: list(oneOf(5, ['NOPUT', 'NODELETE'])),
  prev_kv: bool(6),
  watch_id: int64(7),
  fragment: bool(8),
});
export type WatchCreate = Message<typeof watchCreate.fields>;

export const watchRequest = new MessageType({
  create_request: message(1, watchCreate),
  cancel_request: message(2, new MessageType({ watch_id: int64(1) })),
  progress_request: message(3, nothing),
});
export type WatchRequest = Message<typeof watchRequest.fields>;

export const watchResponse = new MessageType({
  header: message(1, header),
  watch_id: int64(2),
  created: bool(3),
  canceled: bool(4),
  compact_revision: int64(5),
  cancel_reason: string(6),
  fragment: bool(7),
  events: list(message(11, event)),
});
export type WatchResponse = Draft<typeof watchResponse.fields>;

// Lease

export const leaseGrantRequest = new MessageType({ TTL: int64(1), ID: int64(2) });
export const leaseGrantResponse = new MessageType({
  header: message(1, header),
  ID: int64(2),
  TTL: int64(3),
  error: string(4),
});
export const leaseRequest = new MessageType({ ID: int64(1) });
export const leaseKeepAliveResponse = new MessageType({
  header: message(1, header),
  ID: int64(2),
  TTL: int64(3),
});
export const leaseTimeToLiveRequest = new MessageType({ ID: int64(1), keys: bool(2) });
export const leaseTimeToLiveResponse = new MessageType({
  header: message(1, header),
  ID: int64(2),
  TTL: int64(3),
  grantedTTL: int64(4),
  keys: list(bytes(5)),
});
export const leasesResponse = new MessageType({
  header: message(1, header),
  leases: list(message(2, leaseRequest)),
});

// Cluster

export const member = new MessageType({
  ID: uint64(1),
  name: string(2),
  peerURLs: list(string(3)),
  clientURLs: list(string(4)),
  isLearner: bool(5),
});
export type Member = Draft<typeof member.fields>;

export const memberAddRequest = new MessageType({ peerURLs: list(string(1)), isLearner: bool(2) });
export const memberAddResponse = new MessageType({
  header: message(1, header),
  member: message(2, member),
  members: list(message(3, member)),
});
export const memberRequest = new MessageType({ ID: uint64(1) });
export const memberUpdateRequest = new MessageType({ ID: uint64(1), peerURLs: list(string(2)) });
export const memberListRequest = new MessageType({ linearizable: bool(1) });
export const memberListResponse = new MessageType({
  header: message(1, header),
  members: list(message(2, member)),
});

// Maintenance

export const ALARM_KINDS = ['NONE', 'NOSPACE', 'CORRUPT'] as const;
export const ALARM_ACTIONS = ['GET', 'ACTIVATE', 'DEACTIVATE'] as const;
const alarmKind = (number: number): Field<number> => oneOf(number, ALARM_KINDS);

export const alarmRequest = new MessageType({
  action: oneOf(1, ALARM_ACTIONS),
  memberID: uint64(2),
  alarm: alarmKind(3),
});
export const alarmResponse = new MessageType({
  header: message(1, header),
  alarms: list(message(2, new MessageType({ memberID: uint64(1), alarm: alarmKind(2) }))),
});
export const statusResponse = new MessageType({
  header: message(1, header),
  version: string(2),
  dbSize: int64(3),
  leader: uint64(4),
  raftIndex: uint64(5),
  raftTerm: uint64(6),
  raftAppliedIndex: uint64(7),
  errors: list(string(8)),
  dbSizeInUse: int64(9),
  isLearner: bool(10),
  storageVersion: string(11),
  dbSizeQuota: int64(12),
  downgradeInfo: message(13, new MessageType({ enabled: bool(1), targetVersion: string(2) })),
});
export const hashResponse = new MessageType({ header: message(1, header), hash: uint32(2) });
export const hashKvRequest = new MessageType({ revision: int64(1) });
export const hashKvResponse = new MessageType({
  header: message(1, header),
  hash: uint32(2),
  compact_revision: int64(3),
  hash_revision: int64(4),
});
export const snapshotResponse = new MessageType({
  header: message(1, header),
  remaining_bytes: uint64(2),
  blob: bytes(3),
  version: string(4),
});
export const DOWNGRADE_ACTIONS = ['VALIDATE', 'ENABLE', 'CANCEL'] as const;
export const downgradeRequest = new MessageType({ action: oneOf(1, DOWNGRADE_ACTIONS), version: string(2) });
export const downgradeResponse = new MessageType({ header: message(1, header), version: string(2) });
export const moveLeaderRequest = new MessageType({ targetID: uint64(1) });

// Auth

export const authStatusResponse = new MessageType({
  header: message(1, header),
  enabled: bool(2),
  authRevision: uint64(3),
});
export const credentials = new MessageType({
  name: string(1),
  password: string(2),
  hashedPassword: string(3),
});
export const authenticateResponse = new MessageType({ header: message(1, header), token: string(2) });
export const userAddRequest = new MessageType({
  name: string(1),
  password: string(2),
  options: message(3, new MessageType({ no_password: bool(1) })),
  hashedPassword: string(4),
});
export const named = new MessageType({ name: string(1) });
export const userGrantRequest = new MessageType({ user: string(1), role: string(2) });
export const userRevokeRequest = new MessageType({ name: string(1), role: string(2) });
export const rolesResponse = new MessageType({ header: message(1, header), roles: list(string(2)) });
export const usersResponse = new MessageType({ header: message(1, header), users: list(string(2)) });

export const PERMISSION = { read: 0, write: 1, both: 2 } as const;
export const permission = new MessageType({
  permType: oneOf(1, ['READ', 'WRITE', 'READWRITE']),
  key: bytes(2),
  range_end: bytes(3),
});
export type Permission = Draft<typeof permission.fields>;

export const roleRequest = new MessageType({ role: string(1) });
export const roleGetResponse = new MessageType({
  header: message(1, header),
  perm: longList(message(2, permission)),
});
export const roleGrantRequest = new MessageType({ name: string(1), perm: message(2, permission) });
export const roleRevokeRequest = new MessageType({ role: string(1), key: bytes(2), range_end: bytes(3) });

// Lock and election

export const lockRequest = new MessageType({ name: bytes(1), lease: int64(2) });
export const lockResponse = new MessageType({ header: message(1, header), key: bytes(2) });
export const unlockRequest = new MessageType({ key: bytes(1) });

const leaderKey = new MessageType({ name: bytes(1), key: bytes(2), rev: int64(3), lease: int64(4) });
export type LeaderKey = Message<typeof leaderKey.fields>;

export const campaignRequest = new MessageType({ name: bytes(1), lease: int64(2), value: bytes(3) });
export const campaignResponse = new MessageType({
  header: message(1, header),
  leader: message(2, leaderKey),
});
export const proclaimRequest = new MessageType({ leader: message(1, leaderKey), value: bytes(2) });
export const leaderRequest = new MessageType({ name: bytes(1) });
export const leaderResponse = new MessageType({ header: message(1, header), kv: message(2, keyValue) });
export const resignRequest = new MessageType({ leader: message(1, leaderKey) });

// gRPC health

export const healthResponse = new MessageType({
  status: oneOf(1, ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']),
});
