import type { LinkRules } from './link-rules.ts';
import type { TrafficControl } from './traffic.ts';

/**
 * The bytes that the clients and a node have sent each other so far. `held` counts the bytes that were held back, and
 * `lost` the bytes that were lost with their connection.
 */
export interface ClientBytes {
  readonly sent: number;
  readonly held: number;
  readonly lost: number;
}

/** The links between the nodes and the test, or the clients of a run. They carry TCP only. */
export interface ClientLinks {
  readonly rules: LinkRules;
  readonly traffic: TrafficControl;
  /** The counts for each node. A node to which no client has connected has no entry. */
  bytes(): Promise<Readonly<Record<string, ClientBytes>>>;
  /**
   * Makes each currently open connection to the node lose its next response and be reset. This applies until a rule or
   * a shape changes.
   */
  breakConnections(node: string): Promise<void>;
}
