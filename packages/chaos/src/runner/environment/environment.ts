// An environment runs the nodes of the system under test and lets faults act on them. The runner and
// the nemesis know only this interface, so a test runs unchanged as local processes, in containers or
// over SSH. Optional members are abilities that some environments lack: a fault that needs one is
// skipped there, or cannot prove its effect. The built-in environments extend `BaseEnvironment`.
import type { MonotonicControl } from './controls/clock/time-namespaces.ts';
import type { CpuControl } from './controls/cpu/node-cpus.ts';
import type { Disks } from './controls/disk/disks.ts';
import type { ClientLinks } from './controls/network/client-link.ts';
import type { LinkRules } from './controls/network/link-rules.ts';
import type { TrafficControl } from './controls/network/traffic.ts';
import type { SdkListener } from './logs/sdk-output.ts';
import type { Channel, MessageRelay } from './message-relay.ts';
import type { Shell } from './shell.ts';
import type { NodeActions, PortSpec, SystemUnderTest, VersionIndex } from './system.ts';

/** From → to; a link is cut when what `from` sends does not reach `to`. */
export interface Link {
  readonly from: string;
  readonly to: string;
}

/** What the nodes themselves sent over a link, in bytes. */
export interface LinkTraffic {
  readonly arrived: number;
  readonly lost: number;
}

/** A path between two nodes that no cut blocks. */
export interface Bypass extends Link {
  readonly protocol: 'tcp' | 'udp';
  /** Where one of the two listens. */
  readonly port: number;
}

/** How a node's clocks differ from the host's. */
export interface ClockSetting {
  /** Added to the clock, in milliseconds. */
  readonly offsetMs: number;
  /** How fast the clock runs; 1 is as fast as the host's. */
  readonly rate: number;
  /** Which clocks are set: what `Date` shows, or also the clock that timers run on. */
  readonly clocks: 'wall' | 'wall-and-monotonic';
}

/** A disk fault: each write is delayed, or fails for lack of space. */
export type DiskFault = { readonly delayMs: number } | { readonly isFull: true };

/** What a node's clocks show, relative to the host's clocks at the same moment. */
export interface ClockReading {
  /** The node's wall clock minus the host's, in milliseconds. */
  readonly wallOffsetMs: number;
  /** The node's monotonic clock minus the host's, in milliseconds. Only changes of this value are meaningful. */
  readonly monotonicOffsetMs: number;
  /** The reading is this uncertain, in milliseconds (half of the round trip). */
  readonly uncertaintyMs: number;
  /**
   * Set if the node did not report its time. The offset is then the last one that its processes applied from this
   * source.
   */
  readonly source?: 'libfaketime' | 'the preloaded module';
}

/** Whether a kind of fault can be injected here. */
export type Capability =
  { readonly available: true } | { readonly available: false; readonly reason: string };

export type FaultClass =
  'partition' | 'one-way-partition' | 'kill' | 'pause' | 'clock-wall' | 'clock-monotonic';

/** One node of the system under test, where clients reach it. */
export interface NodeAddress {
  readonly id: string;
  /** Such as `http://127.0.0.1:17401`. */
  readonly clientUrl: string;
  /** For a system that declares `ports`: the port at the host of `clientUrl` that leads to each of them. */
  readonly ports?: Readonly<Record<string, number>>;
  /** The address by which the other nodes know this node, if it differs from the address that clients use. */
  readonly peerHost?: string;
  /** For a replica of a compose service: the name of that service, by which the test knows it. */
  readonly service?: string;
  /** Set if the test names its nodes by role, such as `sentinel`. */
  readonly role?: string;
  /** Whether the runner connects clients to it. Default true. */
  readonly hasClients?: boolean;
  /**
   * Whether faults may target this node. Even if they may not, a partition still separates its victims from this node.
   * Default true.
   */
  readonly suffersFaults?: boolean;
  /**
   * @internal The nodes on which the user has declared that this node depends, directly or through services that are
   * not nodes.
   */
  readonly dependsOn?: readonly string[];
  /** @internal Set for a compose service that has no volume of its own. */
  readonly isStateless?: boolean;
  /** @internal Set for a compose service that runs the image of a reverse proxy. */
  readonly isProxy?: boolean;
  /** @internal Set for a node that receives messages through the runner instead of over network connections. */
  readonly openChannel?: () => Channel;
}

/**
 * A host and port that a node may advertise to clients, together with the loopback port of this computer that forwards
 * to them.
 */
export interface Route extends PortSpec {
  readonly node: string;
  /** An IPv4 address of the node, or `127.0.0.1` for a port that a compose file publishes. */
  readonly address: string;
  /** The names that resolve to `address` among the nodes. */
  readonly names: readonly string[];
  readonly published: number;
}

/** How many files a node had stored, and how many are left. */
export interface WipeResult {
  readonly before: number;
  readonly after: number;
}

/** What became of the process of a node. */
export interface ProcessStatus {
  readonly runs: boolean;
  /** Set if the process exited on its own. */
  readonly exitCode?: number;
}

/** An exit of a node, or of a server inside it, that the runner did not cause. */
export interface NodeExit {
  readonly node: string;
  /** A human-readable description, such as "n2 exited with code 134, and was restarted by Docker". */
  readonly description: string;
  readonly exitCode?: number;
  /** The signal that ended it, such as `SIGSEGV`. */
  readonly signal?: string;
  /** The error that it printed, with its location, or else its last lines. */
  readonly log?: readonly string[];
  /** Set for a service that is not a node. Its exit is shown, but violates no rule. */
  readonly isOfOtherService?: boolean;
  /** How long before the report it happened. Default 0. */
  readonly agoMs?: number;
}

/** How a graceful stop has ended. */
export interface Shutdown {
  /** Whether the node had to be killed because it was still running at the end of its grace period. */
  readonly wasKilled: boolean;
  /** @internal Set if the node crashed instead of stopping. */
  readonly crash?: NodeExit;
}

/** @internal The first address of a node before and after a change. */
export interface AddressChange {
  readonly from: string;
  readonly to: string;
}

/** The processes of a node, as the kernel lists them. */
export interface ProcessCount {
  /** Processes that are not stopped, whether they compute or wait. */
  readonly running: number;
  readonly stopped: number;
}

/** Adds and removes the nodes of an environment. A node is identified by its name, which may be reused. */
export interface NodePool {
  /** The names of all nodes so far, in the order of their creation. */
  readonly names: readonly string[];
  /**
   * Starts a node without data; an earlier node of that name is wiped and replaced. `join` names the members
   * through which it joins; if empty, the node waits to be added.
   */
  add(node: string, join: readonly string[]): Promise<void>;
  /** Whether the node's command makes it wait to be added whenever it has no data. */
  waits(node: string): boolean;
  /**
   * Deletes all data of a node, after killing the node if it is running. {@link Environment.restart} starts it again
   * with the same command.
   */
  empty(node: string): Promise<WipeResult>;
  /** Removes the node from {@link Environment.nodes}, though it may still run. */
  release(node: string): void;
  fate(node: string): Promise<ProcessStatus>;
  /** Where its peers find it: `host:port`. */
  peerAddress(node: string): string;
}

/** A feature that must exist before the nodes start. An environment sets it up only if a planned fault needs it. */
export type Facility = 'disk' | 'cpu' | 'clock' | 'clients';

/** A facility that a node's program can notice even while no fault uses it. */
export type Aid = 'disk' | 'clock';

/** A remark that is shown with the verdict. */
export interface Caveat {
  readonly text: string;
  /** Which verdicts the caveat turns into `unknown`. */
  readonly doubts: 'nothing' | 'a violation' | 'any verdict';
  /** @internal Set if the environment has turned this aid off because a node failed with it. */
  readonly without?: Aid;
}

export interface EnvironmentOptions {
  readonly system: SystemUnderTest;
  /** The ids of the nodes, such as `n1`. */
  readonly nodes: readonly string[];
  /** An id that is unique among runs. Everything that an environment creates is marked with it. */
  readonly runId: string;
  /** The folder of the run; logs go to `logs/` in it. It must exist. */
  readonly directory: string;
  /** The lowest host port to use. Default: any free ones from 17,000 to 29,999. */
  readonly firstPort?: number;
  /** Keeps the nodes' data after the run, if the environment stores that data in the run's folder. */
  readonly keepData?: boolean;
  /** Called with what the environment is waiting for while it is created and started, such as "the image of api". */
  readonly onWaiting?: (what: string) => void;
  /** Ends the building and pulling of images. */
  readonly signal?: AbortSignal | undefined;
  /** How long the nodes may take to listen. */
  readonly startTimeoutMs?: number;
  /** What the planned faults need. Default: nothing. */
  readonly facilities?: readonly Facility[];
  /** The size of each node's disk, with the facility `disk`. Only what is written takes space. Default 4096. */
  readonly diskMegabytes?: number;
}

/**
 * Runs a cluster and injects faults into it: in containers, as processes, or on other machines. Every method is idempotent;
 * every fault can be undone; `stop` leaves nothing behind.
 */
export interface Environment {
  readonly name: 'docker' | 'local' | 'compose' | 'ssh' | 'stdio';
  /** One human-readable line that says what kind of environment this is and why it was chosen. */
  readonly description: string;
  readonly system: SystemUnderTest;
  /** The nodes that currently belong to the cluster, as the experiment sees it. */
  readonly nodes: readonly NodeAddress[];
  /** Known once the nodes are running. Missing or empty if clients can reach the nodes' own addresses directly. */
  readonly routes?: readonly Route[];
  /** Missing if nodes cannot be added or removed. */
  readonly pool?: NodePool;
  /** Missing where the nodes' data directories cannot be reached. */
  readonly disks?: Disks;
  /** Missing where the processor time of a node cannot be limited. */
  readonly cpu?: CpuControl;
  /** Missing where a node cannot be started in a time namespace. */
  readonly monotonic?: MonotonicControl;
  /** Missing where the packets between nodes cannot be delayed, dropped or throttled. */
  readonly traffic?: TrafficControl;
  /** @internal Missing where the connections between nodes cannot be told apart. */
  readonly linkRules?: LinkRules | undefined;
  /** @internal Set if the runner carries every message. A fault on a link is then in force even if the link is idle. */
  readonly relay?: MessageRelay;
  /** @internal Added by the runner, with the facility `clients`. */
  readonly clientLinks?: ClientLinks;
  /** @internal The nodes whose addresses the user has fixed. Faults do not change these addresses. */
  readonly fixedAddresses?: readonly string[];
  /** @internal The TCP ports of this computer that the user's compose file publishes, and that the runner's copy does not use. */
  readonly hostPorts?: readonly { readonly service: string; readonly port: number }[];
  /** @internal Why a disk could not be mounted again after a power loss. Known once the nodes run. */
  readonly powerLossObstacle?: string | undefined;
  /**
   * Reasons why the system may not have been prepared and empty when the workload began. They turn the verdict INVALID
   * into UNKNOWN. Known once `stop` has resolved.
   */
  readonly doubts?: readonly string[];
  /**
   * @internal What the environment has guessed, or runs differently from the user's description. Known once `stop` has
   * resolved.
   */
  readonly caveats?: readonly Caveat[];
  /** @internal Whether the nodes were started with clocks that can be set. Known once `stop` has resolved. */
  readonly hasReplacedClocks?: boolean;
  /**
   * @internal Set if `setClock` moves only the clocks of JavaScript, and the nodes may read others. It holds the remedy.
   */
  readonly partialClocks?: string | undefined;
  /** The deadline of `start`, if it needs longer than other calls. */
  readonly startTimeoutMs?: number;
  /** Starts all nodes and resolves when their processes run (not when they have a leader). */
  start(): Promise<void>;
  /** Whether the fault can be injected on `node`, or without that argument on any node. */
  capability(fault: FaultClass, node?: string): Capability;
  /** SIGKILL for every process of the node; resolves when all are gone. */
  kill(node: string): Promise<void>;
  /**
   * Sends the node its stop signal, and kills what is left after its grace period, or once `signal` is aborted. Resolves when all
   * of its processes are gone. Missing where that cannot be done.
   */
  shutDown?(node: string, signal?: AbortSignal): Promise<Shutdown>;
  /** Starts a killed node again on its old data; resolves when its process runs. */
  restart(node: string): Promise<void>;
  /**
   * Replaces a node as an operator does in an upgrade. Stops the node with SIGTERM, and starts it on the same data with
   * the command that the system now returns for it. Missing if the environment cannot do this.
   */
  replace?(node: string): Promise<void>;
  /** @internal Makes a stopped node start on this one of the system's `versions` from now on, and keeps its data. */
  setVersion?(node: string, index: VersionIndex): Promise<void>;
  /** @internal Gives a killed node other addresses, to which its names then resolve. Missing where that cannot be done. */
  changeAddress?(node: string): Promise<AddressChange>;
  pause(node: string): Promise<void>;
  resume(node: string): Promise<void>;
  /**
   * Counts the node's processes, as evidence that a kill or a pause has worked. If processes cannot be listed, the
   * method is missing or resolves with undefined, and the runner relies on `status` alone.
   */
  processes?(node: string): Promise<ProcessCount | undefined>;
  /** Whether the node still runs, for an environment without a `pool`. */
  fate?(node: string): Promise<ProcessStatus>;
  /**
   * Called before `start`. The environment passes each {@link NodeExit} to `listener`, at the latest before `stop`
   * resolves. Without this method the runner polls `fate`, and misses a node that comes back between two polls.
   */
  watchExits?(listener: (exit: NodeExit) => void): void;
  /**
   * @internal Called before `start`. The environment then collects what Antithesis' SDKs write in the nodes, and passes
   * it on at the latest before `stop` resolves.
   */
  watchSdkOutput?(listener: SdkListener): void;
  /** Whether the node listens on its first port. Needed for a system without `status`. */
  listens?(node: string): Promise<boolean>;
  /** @internal False while a health check that the user has declared for the node does not pass. */
  isHealthy?(node: string): Promise<boolean>;
  /** For a test's own faults: runs programs where the node runs. */
  actions?(node: string): NodeActions;
  /** Runs programs with these variables in a service of a compose file. Throws `bad_arguments` unless the service runs. */
  serviceShell?(service: string, variables: Readonly<Record<string, string>>): Shell;
  /** Cuts exactly these links between nodes, and restores all others. An empty list heals the network. */
  cut(links: readonly Link[]): Promise<void>;
  /**
   * The nodes' own traffic since links were last cut or healed, by `from>to`. It shows whether they use the
   * links that are cut. Without it, the runner warns and trusts `probe`.
   */
  witness?(): Promise<ReadonlyMap<string, LinkTraffic>>;
  /**
   * The paths that the nodes use to bypass the cuts. It is called several times a second during a partition. If a
   * bypass cannot be ruled out, it rejects with the reason or resolves with undefined, and the partition is then
   * `indeterminate`. Without this method, the runner warns and assumes that there is no bypass.
   */
  bypasses?(): Promise<readonly Bypass[] | undefined>;
  /**
   * Whether the network would deliver from `from` to `to` now; undefined if unknown, as when `to` is down. It
   * touches no port of the system, and is no evidence that the nodes use the link.
   */
  probe(link: Link): Promise<boolean | undefined>;
  setClock(node: string, setting: ClockSetting): Promise<void>;
  /** Resets both clocks to the host's, as far as that is possible for a monotonic clock. */
  resetClock(node: string): Promise<void>;
  readClock(node: string): Promise<ClockReading>;
  /** Null clears the fault. Missing if the environment has no disk faults. */
  setDisk?(node: string, fault: DiskFault | null): Promise<void>;
  /** The log file of each node, complete once `stop` has resolved. */
  logFile(node: string): string;
  /**
   * @internal The offset in the node's log at which its evidence begins. Earlier output is from a start that the
   * environment has given up, because the node did not work with its clock.
   */
  logStart?(node: string): number;
  /** @internal Once `stop` has resolved: the services that are not nodes, which have a {@link logFile} too. */
  readonly otherServices?: readonly string[];
  /** @internal What a node or service has printed so far. Missing where its log file is always up to date. */
  readLog?(node: string): Promise<string>;
  /**
   * @internal Asks the environment to timestamp the lines of its logs itself, using the history's clock `now`. Missing
   * if lines reach the log file at once, in which case the runner timestamps them.
   */
  stampLogs?(now: () => number): void;
  /** @internal After `start`: lets the process exit although the nodes run. */
  unref?(): void;
  /** Ends every node and removes containers, networks and processes; the log files remain. */
  stop(): Promise<void>;
}
