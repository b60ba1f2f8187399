import * as messages from '../../../../packages/kv-server/dist/api/etcd/messages.js';

/**
 * The type of each request. The type of the response is given only if a benchmark row reads more than the response's
 * header.
 */
const SERVICES = {
  'etcdserverpb.KV': {
    Range: [messages.rangeRequest, messages.rangeResponse],
    RangeStream: [messages.rangeRequest, messages.rangeStreamResponse],
    Put: [messages.putRequest],
    DeleteRange: [messages.deleteRequest, messages.deleteResponse],
    Txn: [messages.txnRequest, messages.txnResponse],
    Compact: [messages.compactionRequest],
  },
  'etcdserverpb.Watch': {
    Watch: [messages.watchRequest, messages.watchResponse],
  },
  'etcdserverpb.Lease': {
    LeaseGrant: [messages.leaseGrantRequest, messages.leaseGrantResponse],
    LeaseRevoke: [messages.leaseRequest],
    LeaseKeepAlive: [messages.leaseRequest, messages.leaseKeepAliveResponse],
    LeaseTimeToLive: [messages.leaseTimeToLiveRequest, messages.leaseTimeToLiveResponse],
    LeaseLeases: [messages.nothing],
  },
  'etcdserverpb.Cluster': {
    MemberList: [messages.memberListRequest],
  },
  'etcdserverpb.Maintenance': {
    Status: [messages.nothing],
    Alarm: [messages.alarmRequest],
    Defragment: [messages.nothing],
    HashKV: [messages.hashKvRequest],
    Snapshot: [messages.nothing],
  },
  'etcdserverpb.Auth': {
    AuthEnable: [messages.nothing],
    AuthDisable: [messages.nothing],
    AuthStatus: [messages.nothing],
    Authenticate: [messages.credentials, messages.authenticateResponse],
    UserAdd: [messages.userAddRequest],
    UserGet: [messages.named],
    UserList: [messages.nothing],
    UserDelete: [messages.named],
    UserChangePassword: [messages.credentials],
    UserGrantRole: [messages.userGrantRequest],
    UserRevokeRole: [messages.userRevokeRequest],
    RoleAdd: [messages.named],
    RoleGet: [messages.roleRequest],
    RoleList: [messages.nothing],
    RoleDelete: [messages.roleRequest],
    RoleGrantPermission: [messages.roleGrantRequest],
    RoleRevokePermission: [messages.roleRevokeRequest],
  },
  'v3lockpb.Lock': {
    Lock: [messages.lockRequest, messages.lockResponse],
    Unlock: [messages.unlockRequest],
  },
  'v3electionpb.Election': {
    Campaign: [messages.campaignRequest, messages.campaignResponse],
    Proclaim: [messages.proclaimRequest],
    Leader: [messages.leaderRequest],
    Observe: [messages.leaderRequest],
    Resign: [messages.resignRequest],
  },
  'grpc.health.v1.Health': {
    Check: [messages.nothing, messages.healthResponse],
  },
};

export const METHODS = new Map(
  Object.entries(SERVICES).flatMap(([service, methods]) =>
    Object.entries(methods).map(([name, [request, response = messages.onlyHeader]]) => [
      name,
      { path: `${service}/${name}`, request, response },
    ]),
  ),
);
