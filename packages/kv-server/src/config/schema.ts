import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { DEFAULT_SCRUB_EVERY_MS, MAX_TIMER_MS } from '@seaworthy/replica/internal';
import { z } from 'zod';

import { DEFAULT_QUEUE_DELAY_MS } from '../admission/bulk-throttle.ts';
import { DEFAULT_LOG_MEMORY_BYTES } from '../admission/memory-budget.ts';
import { DEFAULT_REQUEST_MEMORY_BYTES } from '../admission/request-memory.ts';
import { DEFAULT_SETTINGS } from '../machine/entries/settings.ts';
import { DEFAULT_COMPARE_EVERY_MS } from '../server/server-options.ts';
import { described } from './option-reader.ts';
import {
  address,
  addresses,
  cipherSuites,
  hostNames,
  members,
  nodeIdentifier,
  oneOf,
  origins,
  path,
  serverUrl,
  textLike,
  truth,
  wholeNumber,
} from './option-types.ts';
import { reportingOptions } from './reporting-options.ts';

const MIB = 1_048_576;

/**
 * The single definition of every option of a server. The flags, the environment variables, the file, the help and
 * the reference are all derived from it.
 */
export const configurationSchema = z.strictObject({
  'node-id': described(nodeIdentifier(), {
    description: 'Name of this node; must be unique in the cluster',
    placeholder: 'id',
    defaultText: 'the host name',
  }),
  'cluster-id': described(textLike(/^[!-~]{1,128}$/, '1 to 128 visible ASCII characters'), {
    description: 'Name of the cluster; nodes and data of other clusters are refused',
    placeholder: 'id',
    default: 'seaworthy',
  }),
  cluster: described(members(), {
    description:
      'Initial members of a new cluster with their peer addresses: id=host:port,…; or a DNS name that resolves to all of them. An existing cluster uses the list only to find its members',
    placeholder: 'members',
    defaultText: 'only this node',
  }),
  expect: described(wholeNumber(1, 99), {
    description:
      'Minimum number of nodes that form a new cluster when --cluster is a DNS name; other nodes can join later',
    placeholder: 'n',
    defaultText: 'none',
  }),
  'stateful-set': described(textLike(/^[a-z\d](?:[a-z\d.-]{0,59}[a-z\d])?$/, 'the name of a StatefulSet'), {
    description:
      'Name of the Kubernetes StatefulSet of this pod. The number of members follows its replicas, and a removed node rejoins automatically. Replaces --expect',
    placeholder: 'name',
    defaultText: 'none',
  }),
  'service-account-dir': described(path(), {
    description:
      'Directory with the files namespace, token and ca.crt, which are used to read the StatefulSet from the Kubernetes API',
    placeholder: 'path',
    default: '/var/run/secrets/kubernetes.io/serviceaccount',
  }),
  'shutdown-delay-ms': described(wholeNumber(0, 600_000), {
    description:
      'Time for which a stopping node is not ready but still serves, so that load balancers can notice',
    placeholder: 'ms',
    default: 0,
  }),
  'shutdown-wait-ms': described(wholeNumber(0, 86_400_000), {
    description:
      'Maximum time that a stopping node waits after --shutdown-delay-ms. It waits until the other nodes have a majority without it or, after scaling down, until it has been removed from the cluster',
    placeholder: 'ms',
    defaultText: '`0`; with --stateful-set, `15000`',
  }),
  join: described(addresses(), {
    description: 'Peer addresses of a running cluster; a node without data joins it',
    placeholder: 'host:port,…',
    defaultText: 'none',
  }),
  'join-as': described(oneOf('voter', 'learner'), {
    description: 'Role of the joining node after it has caught up: voter or learner',
    placeholder: 'role',
    default: 'voter',
  }),
  'wait-to-be-added': described(truth(), {
    description: 'Start without data and wait until `seaworthy member add` adds this node',
    default: false,
  }),
  'restore-from': described(path(), {
    description:
      'Backup, archive or etcd snapshot from which a new cluster starts; give it to all nodes. The file is ignored if any node has data',
    placeholder: 'file',
    defaultText: 'none',
  }),
  'restore-key-file': described(path(), {
    description: 'File with the secret that decrypts the backup of --restore-from',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'restore-end-leases': described(truth(), {
    description:
      'Let the leases in a restored snapshot of etcd expire, by refusing renewals; use it if locks may have changed hands since',
    default: false,
  }),
  'listen-clients': described(address(), {
    description: 'Listen address for clients (HTTP and WebSocket)',
    placeholder: 'host:port',
    default: '127.0.0.1:7400',
  }),
  'listen-lines': described(address(), {
    description: 'Listen address for the line protocol: a JSON object per line',
    placeholder: 'host:port',
    defaultText: 'none',
  }),
  'listen-peers': described(address(), {
    description: 'Listen address for the other nodes',
    placeholder: 'host:port',
    default: '127.0.0.1:7500',
  }),
  'listen-health': described(address(), {
    description: 'Additional listen address for /livez, /readyz and /metrics, which clients cannot overload',
    placeholder: 'host:port',
    defaultText: 'none',
  }),
  'health-socket': described(path(), {
    description:
      'Unix socket that also answers /livez, /readyz and /metrics; the health check of the image uses it',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'advertise-clients': described(serverUrl(), {
    description: 'URL that clients use to reach this node',
    placeholder: 'url',
    defaultText: "--listen-clients, with this node's host from --cluster in place of a wildcard",
  }),
  'advertise-peers': described(address(), {
    description: 'Address that the other nodes use to reach this one',
    placeholder: 'host:port',
    defaultText: 'from --cluster, else --listen-peers with the host name in place of a wildcard',
  }),
  'data-dir': described(path(), {
    description: 'Data directory; each node needs its own',
    placeholder: 'path',
    defaultText: './data/<node-id>',
  }),
  'secret-file': described(path(), {
    description: 'File with the shared secret of the nodes',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'secret-optional': described(truth(), {
    description: 'Also accept members without a secret, while a running cluster gains one',
    default: false,
  }),
  'root-password-file': described(path(), {
    description:
      'File with a password. A cluster without users creates the user root with it and turns access control on, before this node serves any client',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'strict-access': described(truth(), {
    description:
      'Whether --root-password-file selects the strict rules, which stop users from compacting, and from listing or renewing the leases of others. A cluster that has users keeps its rules',
    placeholder: 'true or false',
    default: true,
  }),
  'tls-dir': described(path(), {
    description:
      'Directory with tls.crt, tls.key and ca.crt, as created by `seaworthy-server certs`. Turns on TLS for clients and, unless --peer-tls-dir is set, between nodes. The files are reloaded when they change',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'require-client-cert': described(truth(), {
    description: 'Refuse clients without a certificate that is signed by ca.crt',
    default: false,
  }),
  'tls-ciphers': described(cipherSuites(), {
    description:
      'TLS cipher suites to accept and use, for clients and peers, by their standard names: TLS_AES_256_GCM_SHA384,…',
    placeholder: 'names',
    defaultText: 'those of Node',
  }),
  'peer-tls-dir': described(path(), {
    description: 'Another directory like --tls-dir, for connections between nodes',
    placeholder: 'path',
    defaultText: '--tls-dir',
  }),
  'peer-tls-name': described(textLike(/^[\w.-]{1,253}$/, 'a host name'), {
    description: 'Host name that the certificates of all nodes include; for nodes whose addresses change',
    placeholder: 'name',
    defaultText: 'the address of each node',
  }),
  'tls-optional': described(truth(), {
    description: 'Also accept and make unencrypted connections, while a running cluster changes to TLS',
    default: false,
  }),
  'allowed-hosts': described(hostNames(), {
    description:
      'Additional public host names under which clients may use this server without TLS, separated by commas',
    placeholder: 'names',
    defaultText: 'none',
  }),
  'allowed-origins': described(origins(), {
    description:
      'Origins whose web pages may use this server, such as https://app.example.com, separated by commas',
    placeholder: 'origins',
    defaultText: 'none',
  }),
  insecure: described(truth(), {
    description:
      'Trust the network: let other machines reach a client port without access control or client certificates, and a peer port without a secret or TLS',
    default: false,
  }),
  'heartbeat-ms': described(wholeNumber(10, 60_000), {
    description: 'Interval between heartbeats of the leader',
    placeholder: 'ms',
    default: 100,
  }),
  'election-timeout-ms': described(wholeNumber(30, 600_000), {
    description:
      'Time without a leader before a node starts an election, randomized up to twice the value. At least twice --heartbeat-ms',
    placeholder: 'ms',
    default: 500,
  }),
  'snapshot-every-entries': described(wholeNumber(10, 1_000_000_000), {
    description: 'Maximum number of log entries between two snapshots',
    placeholder: 'n',
    default: 1_000_000,
  }),
  'keep-entries': described(wholeNumber(0, 1_000_000_000), {
    description: 'Log entries to keep before a snapshot, for slow followers',
    placeholder: 'n',
    default: 1000,
  }),
  'max-log-memory-bytes': described(wholeNumber(MIB, 65_536 * MIB), {
    description:
      'Approximate size of the log in memory; older entries are read from disk when a follower needs them',
    placeholder: 'bytes',
    default: DEFAULT_LOG_MEMORY_BYTES,
    defaultText: '32 MiB, at most 1/32 of the memory',
  }),
  sync: described(oneOf('group', 'each', 'none'), {
    description:
      'Disk syncs: group (one sync for all waiting writes), each (one per write) or none (a power failure can lose data)',
    placeholder: 'mode',
    default: 'group',
  }),
  'segment-bytes': described(wholeNumber(4096, 1024 * MIB), {
    description: 'Size of a log segment file',
    placeholder: 'bytes',
    default: 16 * MIB,
  }),
  'preallocate-bytes': described(wholeNumber(0, 1024 * MIB), {
    description: 'Log space to allocate in advance, so that a full disk is noticed early',
    placeholder: 'bytes',
    defaultText: 'one segment',
  }),
  repair: described(truth(), {
    description: 'Replace damaged data with copies from the other nodes',
    placeholder: 'true or false',
    defaultText: '`true` if there are other nodes',
  }),
  'scrub-every-ms': described(wholeNumber(0, MAX_TIMER_MS), {
    description: 'Interval between checks of all stored data for damage; 0 turns them off',
    placeholder: 'ms',
    default: DEFAULT_SCRUB_EVERY_MS,
  }),
  'compare-every-ms': described(wholeNumber(0, MAX_TIMER_MS), {
    description: "Minimum interval between comparisons of the members' data; 0 turns them off",
    placeholder: 'ms',
    default: DEFAULT_COMPARE_EVERY_MS,
  }),
  'max-key-bytes': described(wholeNumber(1, 1.5 * MIB), {
    description: 'Maximum size of a key',
    placeholder: 'bytes',
    default: DEFAULT_LIMITS.keyBytes,
  }),
  'max-value-bytes': described(wholeNumber(1, 4 * MIB), {
    description: 'Maximum size of a value. Replicated: the setting of the leader applies',
    placeholder: 'bytes',
    default: DEFAULT_SETTINGS.valueBytes,
  }),
  'max-transaction-keys': described(wholeNumber(10_000, 10_000_000), {
    description:
      'Maximum number of keys that one transaction may compare or delete, and that one lease may have. Each additional 50000 also raises the limits on the number of leases and on the size of etcd requests. Replicated',
    placeholder: 'n',
    default: DEFAULT_SETTINGS.maxTransactionKeys,
  }),
  'max-frame-bytes': described(wholeNumber(1024, 64 * MIB), {
    description: 'Maximum size of a WebSocket frame or HTTP body of a client',
    placeholder: 'bytes',
    default: DEFAULT_LIMITS.frameBytes,
  }),
  'max-in-flight': described(wholeNumber(1, 1_000_000), {
    description: 'Maximum number of open requests per connection',
    placeholder: 'n',
    default: DEFAULT_LIMITS.inFlight,
  }),
  'memory-bytes': described(wholeNumber(MIB, 2 ** 48), {
    description: 'Memory that the server may use; the default quota follows from it',
    placeholder: 'bytes',
    defaultText: 'the limit of the container, or all of the machine',
  }),
  'max-request-memory-bytes': described(wholeNumber(MIB, 65_536 * MIB), {
    description: 'Maximum memory for open requests of all clients',
    placeholder: 'bytes',
    default: DEFAULT_REQUEST_MEMORY_BYTES,
    defaultText: '64 MiB, at most 1/16 of the memory',
  }),
  'max-queue-delay-ms': described(wholeNumber(0, 60_000), {
    description:
      'The busiest clients are slowed down while they delay the requests of others by more than this; 0 turns that off',
    placeholder: 'ms',
    default: DEFAULT_QUEUE_DELAY_MS,
  }),
  'max-connections': described(wholeNumber(1, 1_000_000), {
    description:
      'Maximum number of client connections; lowered where needed to keep 256 file descriptors (ulimit -n) free',
    placeholder: 'n',
    default: 10_000,
  }),
  'max-requests-per-second-each': described(wholeNumber(0, 1_000_000_000), {
    description: 'Rate limit for the requests of one client address; 0 means no limit',
    placeholder: 'n',
    default: 0,
  }),
  'max-bytes-per-second-each': described(wholeNumber(0, 1_000_000 * MIB), {
    description: 'Rate limit for the bytes sent by one client address; 0 means no limit',
    placeholder: 'bytes',
    default: 0,
  }),
  'max-requests-per-second': described(wholeNumber(0, 1_000_000_000), {
    description: 'Rate limit for the requests of all clients, shared fairly; 0 means no limit',
    placeholder: 'n',
    default: 0,
  }),
  'max-bytes-per-second': described(wholeNumber(0, 1_000_000 * MIB), {
    description: 'Rate limit for the bytes sent by all clients, shared fairly; 0 means no limit',
    placeholder: 'bytes',
    default: 0,
  }),
  'rate-burst-ms': described(wholeNumber(1, 3_600_000), {
    description: 'Burst size of the rate limits: the amount allowed in this time may arrive at once',
    placeholder: 'ms',
    default: 1000,
  }),
  'max-sessions': described(wholeNumber(1, 1_000_000), {
    description: 'Maximum number of sessions; beyond it, the least recently used one expires. Replicated',
    placeholder: 'n',
    default: DEFAULT_SETTINGS.maxSessions,
  }),
  'session-ttl-ms': described(wholeNumber(1000, 31_536_000_000), {
    description: 'Idle time after which a session expires. Replicated',
    placeholder: 'ms',
    default: DEFAULT_SETTINGS.sessionTtlMs,
  }),
  'history-ms': described(wholeNumber(0, 31_536_000_000), {
    description: 'Time for which old revisions can be read and watched. Replicated',
    placeholder: 'ms',
    default: DEFAULT_SETTINGS.historyMs,
  }),
  'history-bytes': described(wholeNumber(0, 65_536 * MIB), {
    description: 'Maximum memory for old revisions; beyond it, the oldest are compacted early. Replicated',
    placeholder: 'bytes',
    defaultText: 'follows from the memory that the store leaves free',
  }),
  'max-store-bytes': described(wholeNumber(0, 65_536 * MIB), {
    description: 'Maximum size of all keys and values; 0 means no limit. Replicated',
    placeholder: 'bytes',
    defaultText: 'follows from the memory of the smallest member',
  }),
  ...reportingOptions,
});

export type Options = z.output<typeof configurationSchema>;
export type OptionName = keyof Options;
