/** What a node says about itself when it is asked. */
export interface NodeStatus {
  readonly node: string;
  readonly role: string;
  /** 0 for a system without terms. */
  readonly term: number;
  readonly leader?: string;
  /** What the node's own clocks showed when it answered, in milliseconds. */
  readonly clock?: { readonly wallMs: number; readonly monotonicMs: number };
}

/** Where one node of a cluster lives: everything that its command line has to say. Addresses are `host:port`. */
export interface NodeContext {
  readonly id: string;
  readonly clusterId: string;
  /** Where the node itself listens. */
  readonly listenClients: string;
  readonly listenPeers: string;
  /** How clients reach it, such as `http://127.0.0.1:17401`. */
  readonly clientUrl: string;
  /** Where this node finds every node, itself included. What it finds for the others may be a proxy. */
  readonly peers: ReadonlyMap<string, string>;
  /**
   * Of a node that comes when its cluster is there: the members that take it in, as addresses of `peers`. Where it names none,
   * the node waits until a member is told to add it.
   */
  readonly join?: readonly string[];
  /** Survives kills and restarts. */
  readonly dataDir: string;
}

export interface NodeCommand {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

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
   * Set it where a program that is none for Node.js cannot run with libfaketime, as Redis cannot: then its clocks are left alone, and
   * faults of clocks are skipped.
   */
  readonly keepsClocks?: boolean;
  /** A folder of this computer that every node finds, read-only, at another path. */
  readonly folder?: { readonly here: string; readonly there: string };
  command(context: NodeContext): NodeCommand;
}

/** One node of a cluster, as its leader knows it. */
export interface ClusterMember {
  /** Never that of two data directories. */
  readonly id: string;
  /** What the node was started as. */
  readonly name: string;
  readonly votes: boolean;
  readonly leads: boolean;
  /** Whether the leader hears from it. */
  readonly active: boolean;
  /** Up to where its log is known to be the leader's; null if that is not known. */
  readonly match: number | null;
  /** Where the leader's log ends. */
  readonly last: number;
}

/**
 * How the members of a cluster are told and changed while it works. Any of its nodes can be asked, of which some may be down. A
 * change that the cluster refuses fails with an error that has a `code`, such as `quorum_at_risk`.
 */
export interface MemberOperations {
  /** Rejects where no leader tells them. */
  list(clientUrls: readonly string[], signal: AbortSignal): Promise<readonly ClusterMember[]>;
  /** `member`: an id. */
  remove(clientUrls: readonly string[], member: string, signal: AbortSignal): Promise<void>;
  /** The node that waits at `address`, as `host:port` of its peers, takes the place of `member`. */
  replace(clientUrls: readonly string[], member: string, address: string, signal: AbortSignal): Promise<void>;
  /** What a node holds: equal for all that have applied the same. */
  digest(clientUrl: string, signal: AbortSignal): Promise<StateDigest>;
}

export interface StateDigest {
  /** The id of the member that answered. */
  readonly member: string;
  /** Up to where it has applied the log. */
  readonly applied: number;
  readonly hash: string;
}

/** Anything that can be started as a cluster and asked who leads it. */
export interface SystemUnderTest {
  readonly name: string;
  /** A follower that hears nothing for this long starts an election; clock skews are sized by it. */
  readonly electionTimeoutMs: number;
  /** `node`: a program for Node.js, whose clocks a preloaded module can set. `native`: anything else. */
  readonly runtime: 'node' | 'native';
  /** The command that starts a node as a process of this computer. Throws {@link ChaosError} if it is not there. */
  command(context: NodeContext): NodeCommand;
  /** Missing if it cannot run in a container. */
  readonly container?: ContainerSpec;
  /** Asks the node at `clientUrl`; rejects if it does not answer. */
  status(clientUrl: string, signal: AbortSignal): Promise<NodeStatus>;
  /** Missing where the members of a cluster are those that it began with. */
  readonly members?: MemberOperations;
}
