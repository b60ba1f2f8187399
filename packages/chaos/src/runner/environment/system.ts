import type { Endpoint } from './endpoint.ts';
import type { NodeAddress } from './environment.ts';
import type { LogPatterns } from './logs/log-patterns.ts';
import type { StopSettings } from './stop-settings.ts';

/** The status that a node reports. */
export interface NodeStatus {
  readonly node: string;
  /** Only two roles have a meaning to the runner: `leader`, and `standby` for a node that refuses clients by design. */
  readonly role: string;
  /** 0 for a system without terms. */
  readonly term: number;
  readonly leader?: string;
  /** What the node's own clocks showed when it answered, in milliseconds. */
  readonly clock?: { readonly wallMs: number; readonly monotonicMs: number };
}

/** The values that a node's command line needs. Addresses are `host:port`. */
export interface NodeContext {
  readonly id: string;
  readonly clusterId: string;
  /** Where the node itself listens. */
  readonly listenClients: string;
  readonly listenPeers: string;
  /** How clients reach it, such as `http://127.0.0.1:17401`. */
  readonly clientUrl: string;
  /** The address at which this node reaches each node, including itself. The address of another node may be a proxy. */
  readonly peers: ReadonlyMap<string, string>;
  /**
   * Set for a node that joins an existing cluster: the members to contact, as addresses of `peers`. If empty,
   * the node waits to be added.
   */
  readonly join?: readonly string[];
  /** Survives kills and restarts. */
  readonly dataDir: string;
  /** For a system that declares `ports`: all nodes, this one included, as this node reaches them. */
  readonly nodes?: readonly NodeLocation[];
}

/** A node's address and its port numbers, by the names in {@link SystemUnderTest.ports}. */
export interface NodeLocation<Port extends string = string> {
  readonly id: string;
  readonly host: string;
  readonly ports: Readonly<Record<Port, number>>;
  /** Set if the test names its nodes by role. */
  readonly role?: string;
}

export interface PortSpec {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
}

export interface NodeCommand {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Acts where a node runs, as the system's user, in the node's data directory. */
export interface NodeActions {
  /** Runs a program and resolves with its standard output. Rejects with its standard error unless it exits with 0. */
  run(argv: readonly string[], options?: { readonly input?: string }): Promise<string>;
}

/**
 * A node as `form` sees it, with both the address at which a client reaches it and the address at which its peers reach
 * it.
 */
export interface RunningNode<Port extends string = string> extends Endpoint<Port> {
  /** The ports on which it listens at `peerHost`. */
  readonly peerPorts: Readonly<Record<Port, number>>;
  /** Runs a program where the node runs, as {@link NodeActions.run} does. */
  run(argv: readonly (string | number)[], options?: { readonly input?: string }): Promise<string>;
}

/** A program that must be installed where the nodes run. */
export interface Requirement {
  /** A name on the `PATH`, or a path. */
  readonly program: string;
  /** The command that installs it. */
  readonly install: string;
}

/** `elected`: another node takes over from a leader that is cut off. `fixed`: a primary that never fails over. */
export type Leadership = 'elected' | 'fixed' | 'none';

/** An image to run, or what to build one from. */
export type ContainerImage =
  | { readonly name: string }
  | { readonly dockerfile: string; readonly context: string; readonly target: string };

/** How a system runs in a container. */
export interface ContainerSpec {
  /** Must contain Node.js, and iptables if links are to be cut. */
  readonly image: ContainerImage;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  /**
   * Set this if the program does not run on Node.js and cannot run with libfaketime, such as Redis. Clock faults are
   * then skipped.
   */
  readonly keepsClocks?: boolean;
  /** A folder `here` on this computer that is mounted read-only in every node at the path `there`. */
  readonly folder?: { readonly here: string; readonly there: string };
  /**
   * @internal Set if a node's network outlives its container, as in a pod, which makes a restart several times quicker. The image
   * must have `sleep`, and `clientUrl` may be the container's own address, known only once the environment has started.
   */
  readonly keepsNetwork?: boolean;
  command(context: NodeContext): NodeCommand;
}

/** One node of a cluster, as its leader knows it. */
export interface ClusterMember {
  /** Unique to one data directory; never reused. */
  readonly id: string;
  /** The name under which the node was started. */
  readonly name: string;
  readonly votes: boolean;
  readonly leads: boolean;
  /** Whether the leader receives its responses. */
  readonly active: boolean;
  /** The highest index known to match the leader's log; null if unknown. */
  readonly match: number | null;
  /** The last index of the leader's log. */
  readonly last: number;
}

/**
 * Lists and changes the members of a running cluster, through any of the given nodes; some may be down. A
 * change that the cluster refuses fails with an error that has a `code`, such as `quorum_at_risk`.
 */
export interface MemberOperations {
  /** Rejects if there is no leader. */
  list(clientUrls: readonly string[], signal: AbortSignal): Promise<readonly ClusterMember[]>;
  /** `member`: an id. */
  remove(clientUrls: readonly string[], member: string, signal: AbortSignal): Promise<void>;
  /** Replaces `member` by the node that waits at the peer address `address` (`host:port`). */
  replace(clientUrls: readonly string[], member: string, address: string, signal: AbortSignal): Promise<void>;
  /** A hash of a node's state, equal on all nodes that applied the same index. */
  digest(clientUrl: string, signal: AbortSignal): Promise<StateDigest>;
}

export interface StateDigest {
  /** The id of the member that answered. */
  readonly member: string;
  /** The last applied index. */
  readonly applied: number;
  readonly hash: string;
}

/** One of the two versions of a system. Without `command` and `image`, it is what the system itself runs. */
export interface Version<Command = (context: NodeContext) => NodeCommand> {
  /** The name in the verdict and the report, such as `3.4`. */
  readonly name: string;
  /** Replaces the system's `command` if the nodes run as processes. */
  readonly command?: Command;
  /** Replaces the image if the nodes run in containers. */
  readonly image?: string;
}

/** 0 for the first of a system's versions, and 1 for the second. */
export type VersionIndex = 0 | 1;

/** A system that can be started as a cluster. `defineSystem` makes one from a shorter description. */
export interface SystemUnderTest extends Partial<StopSettings> {
  readonly name: string;
  /**
   * A follower starts an election after this long without a message from the leader. The size of clock skews is derived
   * from this value.
   */
  readonly electionTimeoutMs: number;
  /** `node`: a Node.js program that reads the time only through JavaScript. `native`: anything else. */
  readonly runtime: 'node' | 'native';
  /** The clocks that `clock-jump` and `clock-drift` move. Default `wall`, since leases may rely on a monotonic clock. */
  readonly clocks?: 'wall' | 'wall-and-monotonic';
  /**
   * The command that starts a node as a process of this computer. Throws {@link ChaosError} if the program is missing.
   */
  command(context: NodeContext): NodeCommand;
  /** A run starts the nodes on the first version, and upgrades them to the second. */
  readonly versions?: readonly [Version, Version];
  /** @internal The versions of a node in a system with roles. They replace `versions`. */
  versionsOf?(node: string): SystemUnderTest['versions'];
  /** Missing if it cannot run in a container. */
  readonly container?: ContainerSpec;
  /** Asks the node at `clientUrl`; rejects if it does not answer. The runner also passes the `node` of that URL. */
  status(clientUrl: string, signal: AbortSignal, node?: NodeAddress): Promise<NodeStatus>;
  /** False if `status` does not ask the node. A node then counts as up while it listens on its first port. */
  readonly hasStatus?: boolean;
  /** The roles whose nodes cannot be asked with `status`, in a system where other nodes can. */
  readonly rolesWithoutStatus?: readonly string[];
  /** Default `elected`. */
  readonly leadership?: Leadership;
  /**
   * The ports of a node by name, the clients' port first. Default: one for clients and one for peers, which the
   * environment chooses.
   */
  readonly ports?: Readonly<Record<string, PortSpec>>;
  /** The ports of a node whose role declares its own ports. They replace `ports`. */
  portsOf?(node: string): Readonly<Record<string, PortSpec>> | undefined;
  /** @internal Whether the node is a worker that listens on no port. It counts as up while it runs. */
  isPortless?(node: string): boolean;
  /** Called before the first start of a node, and after its data was wiped. Earlier nodes are already running. */
  setUp?(context: NodeContext, actions: NodeActions): Promise<void>;
  /** Called once, when all nodes listen and before the runner waits for a leader. */
  form?(nodes: readonly RunningNode[], signal: AbortSignal): unknown;
  /**
   * @internal Returns the fields of the system that change once the role of each node is known. Throws `bad_arguments`
   * if the roles do not match the system's.
   */
  forRoles?(byNode: ReadonlyMap<string, string>): Partial<SystemUnderTest>;
  /** The user that runs a node if it would otherwise run as root. */
  readonly user?: string;
  readonly requires?: readonly Requirement[];
  /** The lines that no node may log, and those that some node should log. */
  readonly logs?: LogPatterns;
  /** Missing if the membership is fixed. */
  readonly members?: MemberOperations;
}
