// The interface that an environment offers if the runner itself relays every message between the nodes, as it does for
// nodes that talk over their standard streams.

/** A message's body. An integer beyond 2^53 is a `bigint`. */
export type Body = Readonly<Record<string, unknown>>;

/** How one client exchanges messages with its node. */
export interface Channel {
  /** False while the node is down or starting, in which case a request would certainly not reach it. */
  readonly isOpen: boolean;
  /** Adds the `msg_id`, and resolves with the body of the reply. One request at a time. */
  request(body: Body, signal: AbortSignal): Promise<Body>;
  /** Reports the latest reply as a mistake of the node that printed it. */
  refuseReply(why: string): void;
}

/** Something that a node did, after which a run cannot continue as usual. */
export interface Mistake {
  /**
   * `flood`: the node sent more than the runner or its peers can handle. `exit`: the node exited by itself, and no
   * supervisor restarts it.
   */
  readonly kind: 'protocol' | 'flood' | 'exit';
  readonly node: string;
  /** A sentence that names the node and its line, without a full stop. */
  readonly description: string;
}

/** The functions of the run that the environment needs. */
export interface RelayObserver {
  /** Nanoseconds since the start of the run. */
  now(): number;
  print(line: string): void;
  onMistake(mistake: Mistake): void;
}

export interface MessageRelay {
  /** Called before the nodes start. */
  observe(observer: RelayObserver): void;
  /**
   * The number of messages sent so far, including lost messages. `servers` counts only those that are neither from nor
   * to a client.
   */
  readonly counts: { readonly all: number; readonly servers: number };
  /**
   * Set if the system may have a leader. Returns the time since which the messages suggest that this node leads, in
   * nanoseconds since the start of the run, or undefined if they do not. This guess is used only to aim faults, and no
   * verdict depends on it.
   */
  readonly leadsSince?: (node: string) => number | undefined;
}
