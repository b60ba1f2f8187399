import type { PeerFacts, Transport } from '../../../ports/transport.ts';
import type { NodeId } from '../../../raft/types.ts';
import type { ConformanceCase } from '../types.ts';

/** The initial configuration of a transport under test. */
export interface TransportSetup {
  /** The facts that the transport tells its peers. Default: none. */
  readonly facts?: PeerFacts;
  /**
   * The peers that the transport is given at construction, whether or not they have started. Default: the other nodes
   * among `a`, `b` and `c`.
   */
  readonly knows?: readonly NodeId[];
}

/** The fixture that a transport must provide for the conformance tests. The nodes are called `a`, `b`, `c` and `d`. */
export interface TransportHarness {
  /**
   * Creates a transport for `id`, without starting it. Once it is closed, another transport may be created for the same
   * node.
   */
  create(id: NodeId, setup?: TransportSetup): Promise<Transport>;
  /**
   * The address of `to` as a configuration would give it to `from`, or null if the transport needs only names. The
   * transport of `to` has already been created.
   */
  addressOf(to: NodeId, from: NodeId): string | null;
  /** Lets time pass until `condition` holds. Rejects if the condition is still false after a generous timeout. */
  eventually(condition: () => boolean, what: string): Promise<void>;
}

/** A {@link TransportHarness} whose network can fail. */
export interface TransportFaultHarness extends TransportHarness {
  /** Drops all traffic between `id` and the other nodes from now on, in both directions. No node is notified. */
  isolate(id: NodeId): void;
  /** Ends {@link isolate}. */
  rejoin(id: NodeId): void;
}

export type TransportCase = ConformanceCase<TransportHarness>;
export type TransportFaultCase = ConformanceCase<TransportFaultHarness>;
