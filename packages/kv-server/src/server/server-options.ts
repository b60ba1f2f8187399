import { DEFAULT_LIMITS, type Limits } from '@seaworthy/client/wire';
import {
  type Clock,
  type NodeEvent,
  nodeId,
  type NodeId,
  RaftError,
  type Random,
  systemClock,
  systemRandom,
  type Transport,
} from '@seaworthy/core';
import {
  type Address,
  type ClientTls,
  DEFAULT_SCRUB_EVERY_MS,
  type Discovery,
  type EngineOptions,
  type OpenStorage,
  type Orchestration,
  type PeerHooks,
  type PeerTls,
  type Warning,
} from '@seaworthy/replica/internal';

import { DEFAULT_QUEUE_DELAY_MS } from '../admission/bulk-throttle.ts';
import { Headroom } from '../admission/headroom.ts';
import { buffersFor, stateMemoryOf } from '../admission/memory-budget.ts';
import type { RateLimits } from '../admission/rate-limiter.ts';
import { DEFAULT_REQUEST_MEMORY_BYTES } from '../admission/request-memory.ts';
import type { ClientApis } from '../api/listener/client-listener.ts';
import type { NativeApi } from '../api/native/native-api.ts';
import type { Capacities } from '../machine/capacities.ts';
import { DEFAULT_SETTINGS, type Settings } from '../machine/entries/settings.ts';
import type { StateLayout } from '../machine/state-layout.ts';
import type { AuditOptions } from '../service/auth/audit.ts';
import { checkInterceptors, type ServerInterceptor } from '../service/intercept/interceptor.ts';
import type { Authorise } from '../service/service-options.ts';
import type { TracingOptions } from '../tracing/tracer.ts';

/** How a server is set up. All times are in milliseconds. */
export interface KvServerOptions extends EngineOptions {
  /** The node's name: 1 to 63 letters, digits, dots, underscores and hyphens, starting with a letter or digit. */
  readonly nodeId: string;
  /** Default `seaworthy`. */
  readonly clusterId?: string;
  /**
   * All nodes of a new cluster with their peer addresses, including this node. The cluster forms once all of them have
   * been seen. From then on, the cluster's data defines the members, and this list only helps to find them. Default:
   * this node alone.
   */
  readonly members?: ReadonlyMap<string, Address>;
  /**
   * An alternative to `members`. The cluster is formed by at least `expect` nodes, at the addresses (`host:port`) that
   * `find` returns.
   */
  readonly discover?: Discovery;
  /**
   * @internal Together with `discover`, makes the membership follow the set of nodes that an orchestrator wants to run.
   */
  readonly orchestration?: Orchestration | undefined;
  /**
   * How long the server keeps serving after {@link KvServer.stop} was called. It reports itself as not ready during
   * that time. Default 0.
   */
  readonly shutdownDelayMs?: number;
  /**
   * How much longer a stopping server may keep serving if its cluster would lose its majority without it. Default 0.
   */
  readonly shutdownWaitMs?: number;
  /**
   * The peer addresses (`host:port`) of a cluster that this node joins if it has no data. If the list is empty, the
   * node waits for an invitation.
   */
  readonly join?: readonly string[];
  /** The role that the node takes in the joined cluster once it has caught up. Default `voter`. */
  readonly joinAs?: 'voter' | 'learner';
  /**
   * The address at which peers reach this node. The default is the node's address in {@link KvServerOptions.members}
   * or, failing that, the address at which it listens.
   */
  readonly advertisePeers?: Address;
  /** Default 127.0.0.1 at any free port. */
  readonly listenClients?: Address;
  /** The address of the line protocol, at which clients can send lines of JSON. By default, it is not served. */
  readonly listenLines?: Address | undefined;
  /** Default 127.0.0.1 at any free port. */
  readonly listenPeers?: Address;
  /**
   * An additional address for health checks and metrics, so that clients cannot delay them however many there are. By
   * default, there is none.
   */
  readonly listenHealth?: Address | undefined;
  /** The path of a Unix socket that serves the same requests as `listenHealth`. Default: none. */
  readonly healthSocket?: string | undefined;
  /** The URL that other nodes send clients to. Default: where the server listens for clients. */
  readonly advertiseClients?: string;
  /**
   * Public host names, or patterns such as `*.example.com`, under which clients may use this server without TLS.
   * Default: the host name of `advertiseClients`.
   */
  readonly allowedHosts?: readonly string[] | undefined;
  /** Origins whose web pages may use this server, such as `https://app.example.com`, or `*` for all. Default: none. */
  readonly allowedOrigins?: readonly string[] | undefined;
  readonly dataDirectory: string;
  /** The shared secret with which the nodes authenticate each other. Default: none. */
  readonly secret?: string | Uint8Array | null;
  /**
   * Whether members without a secret are accepted too, while the nodes of a running cluster gain `secret` in turn.
   * Default false.
   */
  readonly secretOptional?: boolean | undefined;
  /**
   * Whether ports that other machines can reach may be unprotected. By default, such a client port needs access control
   * or required client certificates, and such a peer port needs `secret` or `peerTls`.
   */
  readonly insecure?: boolean | undefined;
  /**
   * If the cluster has no users, the server creates the user `root` with this password and turns access control on.
   * Until the cluster has users, this server refuses clients with `busy`. Default: none.
   */
  readonly rootPassword?: string | undefined;
  /** Whether the access control that `rootPassword` turns on has the strict rules. Default true. */
  readonly strictAccess?: boolean | undefined;
  /** @internal The flags that the console shows for a new node, each with its value. Default: derived from the options. */
  readonly joinFlags?: readonly (readonly string[])[] | undefined;
  /** @internal Called in place of forming a new cluster. The server should then be stopped. */
  readonly onNewCluster?: () => void;
  /** TLS for client connections. By default, they are not encrypted. */
  readonly tls?: ClientTls | undefined;
  /** Default: traffic between nodes is not encrypted. */
  readonly peerTls?: PeerTls | undefined;
  /**
   * Whether the node drops damaged data from its disk and restores that data from its peers. By default, it does so if
   * it has peers.
   */
  readonly repair?: boolean;
  /** The interval at which all stored data is read again and verified, or 0 for never. Default six hours. */
  readonly scrubEveryMs?: number;
  /** The minimum time between two comparisons of the members' data, or 0 to never compare. Default five minutes. */
  readonly compareEveryMs?: number;
  /**
   * Whether a follower forwards all writes to the leader instead of redirecting clients. The default is false, in which
   * case a follower forwards writes only for clients that may be unable to reach the leader.
   */
  readonly forwardProposals?: boolean;
  /**
   * Whether this node waits until a program adds it with `node.changeMembership` on the leader, instead of founding a
   * cluster. Default false. See {@link KvServerOptions.join} for a node that adds itself.
   */
  readonly waitToBeAdded?: boolean;
  readonly limits?: Limits;
  /**
   * The memory that this server may use, in bytes. Unless {@link KvServerOptions.settings} specify a quota, the leader
   * derives the quota from the member that has the least memory. By default, the memory is unknown and the server
   * derives no limits, because the embedding program may need any share of the memory for itself.
   */
  readonly memoryBytes?: number | undefined;
  /** @internal The sampler that measures the use of `memoryBytes`, if the process has one. */
  readonly headroom?: Headroom;
  /**
   * @internal Lets a sync on a slow disk wait for further writes. Only a server that has its own process sets this. An
   * embedded server may run under a test's fake timers, where such a wait would never end.
   */
  readonly delaysCommits?: boolean;
  /**
   * The memory limit for the requests of all clients together, in bytes. Default 64 MiB, or a sixteenth of
   * `memoryBytes` if that is less.
   */
  readonly maxRequestMemoryBytes?: number;
  /**
   * Bulk work is throttled while it delays light clients, which have few requests in flight, by more than this many
   * milliseconds. 0 turns throttling off. Default 5.
   */
  readonly maxQueueDelayMs?: number;
  /** Rate limits per caller and in total. Default: none. */
  readonly rates?: RateLimits;
  /**
   * The maximum number of client connections. Default 10,000, or fewer if that is needed to leave the process some
   * descriptors for files and peers.
   */
  readonly maxConnections?: number;
  /** Records spans for requests. Default: no tracing. */
  readonly tracing?: TracingOptions | undefined;
  /** The audit log. Default: none. */
  readonly audit?: AuditOptions | undefined;
  /** Default: `DEFAULT_SETTINGS`, with 64 MiB of history unless {@link KvServerOptions.memoryBytes} is given. */
  readonly settings?: Settings;
  readonly layout?: StateLayout;
  /** @internal For simulations only. */
  readonly capacities?: Capacities;
  readonly authorise?: Authorise;
  /**
   * Functions that wrap each request that this node receives, after authentication and before anything is proposed. The
   * first function is the outermost. Default: none.
   */
  readonly interceptors?: readonly ServerInterceptor[] | undefined;
  readonly clock?: Clock;
  readonly random?: Random;
  /** Opens the storage. By default, it is {@link KvServerOptions.dataDirectory} in the local file system. */
  readonly openStorage?: () => Promise<OpenStorage>;
  /**
   * Creates the transport between nodes. The default is WebSockets on {@link KvServerOptions.listenPeers}. A custom
   * transport should use the hooks and offer `open` and `ask`, as the transport of `@seaworthy/transport-ws` does.
   * Otherwise, the members are defined by the options alone.
   */
  readonly createTransport?: (hooks: PeerHooks | null) => Transport;
  /** Default: HTTP and WebSockets on {@link KvServerOptions.listenClients}. */
  readonly openApis?: (native: NativeApi) => Promise<ClientApis>;
  /** Receives every event of the Raft node, in order. */
  readonly onEvent?: (event: NodeEvent) => void;
  readonly onWarning?: (warning: Warning) => void;
  /**
   * Called when the cluster has removed this node. The node should then be stopped. By default, it keeps running and
   * can be added again.
   */
  readonly onRemoved?: () => void;
  /**
   * How long a node waits before it forms a cluster alone. The wait gives peers that already count it as a member a
   * chance to contact it. Default 0.
   */
  readonly peerDetectionMs?: number;
  /**
   * Called when the node cannot continue, such as after a failed sync. The process should end, because what is in
   * memory may not be on disk.
   */
  readonly onFailure?: (error: Error) => void;
}

/** Options with all defaults filled in. */
export type CompleteOptions = Required<Omit<KvServerOptions, OptionalParts>> &
  Pick<KvServerOptions, OptionalParts> & {
    readonly id: NodeId;
    readonly interceptors: readonly ServerInterceptor[];
    /** The part of the current memory limit that is left for the replicated state, or null if the limit is unknown. */
    readonly stateMemory: (() => number) | null;
  };

type OptionalParts =
  | keyof EngineOptions
  | 'memoryBytes'
  | 'members'
  | 'discover'
  | 'orchestration'
  | 'join'
  | 'advertisePeers'
  | 'onRemoved'
  | 'onNewCluster'
  | 'delaysCommits'
  | 'joinFlags'
  | 'rootPassword'
  | 'strictAccess'
  | 'secretOptional'
  | 'insecure'
  | 'advertiseClients'
  | 'allowedHosts'
  | 'allowedOrigins'
  | 'authorise'
  | 'audit'
  | 'tracing'
  | 'rates'
  | 'openStorage'
  | 'createTransport'
  | 'openApis'
  | 'listenHealth'
  | 'healthSocket'
  | 'listenLines'
  | 'tls'
  | 'peerTls'
  | 'repair';

const ANY_LOCAL: Address = { host: '127.0.0.1', port: 0 };
/** The size of the history on a server that does not know how much memory it may use. */
const EMBEDDED_HISTORY_BYTES = 64 * 1_048_576;
const DEFAULT_MAX_CONNECTIONS = 10_000;
export const DEFAULT_COMPARE_EVERY_MS = 300_000;

export function completeOptions(options: KvServerOptions): CompleteOptions {
  if (/[@?#]/.test(options.advertiseClients ?? ''))
    throw new RaftError(
      'invalid_argument',
      '`advertiseClients` is public, so remove the user, the password, the query and the fragment from it',
    );
  const limits = options.limits ?? DEFAULT_LIMITS;
  const { memoryBytes } = options;
  const headroom = options.headroom ?? new Headroom(options.clock ?? systemClock, memoryBytes);
  // The buffers keep their sizes when the limit changes.
  const buffers = memoryBytes === undefined ? null : buffersFor(memoryBytes);
  // Take the smaller of two results: with the current sizes of the buffers, and with the sizes that a restart would
  // compute. That way, a restart does not lower the quota.
  const stateMemory = (): number =>
    Math.min(
      stateMemoryOf(headroom.limitBytes, { ...buffers, ...options }),
      stateMemoryOf(headroom.limitBytes, options),
    );
  return {
    clusterId: 'seaworthy',
    listenClients: ANY_LOCAL,
    listenPeers: ANY_LOCAL,
    secret: null,
    maxRequestMemoryBytes: DEFAULT_REQUEST_MEMORY_BYTES,
    maxQueueDelayMs: DEFAULT_QUEUE_DELAY_MS,
    maxConnections: DEFAULT_MAX_CONNECTIONS,
    forwardProposals: false,
    waitToBeAdded: false,
    shutdownDelayMs: 0,
    shutdownWaitMs: 0,
    joinAs: 'voter',
    peerDetectionMs: 0,
    scrubEveryMs: DEFAULT_SCRUB_EVERY_MS,
    compareEveryMs: DEFAULT_COMPARE_EVERY_MS,
    layout: {},
    capacities: {},
    settings: {
      ...DEFAULT_SETTINGS,
      valueBytes: limits.valueBytes,
      ...(memoryBytes === undefined ? { historyBytes: EMBEDDED_HISTORY_BYTES } : {}),
    },
    clock: systemClock,
    random: systemRandom,
    onEvent: () => undefined,
    onWarning: () => undefined,
    onFailure: () => undefined,
    ...buffers,
    ...options,
    interceptors: checkInterceptors(options.interceptors),
    limits,
    headroom,
    stateMemory: buffers && stateMemory,
    id: nodeId(options.nodeId),
  };
}

/** Which web pages may use the server. */
export type BrowserOptions = Pick<KvServerOptions, 'allowedHosts' | 'allowedOrigins'>;
