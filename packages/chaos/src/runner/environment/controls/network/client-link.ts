import type { LinkRules } from './link-rules.ts';
import type { TrafficControl } from './traffic.ts';

/** The bytes that the clients and a node have sent each other so far, and how many were held, or lost with their connection. */
export interface ClientBytes {
  readonly sent: number;
  readonly held: number;
  readonly lost: number;
}

/** The links between the nodes and the test, or the clients of a run. They carry TCP only. */
export interface ClientLinks {
  readonly rules: LinkRules;
  readonly traffic: TrafficControl;
  /** By node; one to which no client has connected is missing. */
  bytes(): Promise<Readonly<Record<string, ClientBytes>>>;
  /** Until a rule or a shape changes, each connection to the node that is open now loses its next response and is reset. */
  breakConnections(node: string): Promise<void>;
}
