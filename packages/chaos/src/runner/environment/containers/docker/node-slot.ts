import type { NodeAddress } from '../../environment.ts';

/** The first addresses of a network belong to the engine. */
const FIRST_ADDRESS = 11;

/**
 * The addresses that belong to a node name. They stay the same when the node is replaced by a new node with the same
 * name.
 */
export interface NodeSlot extends NodeAddress {
  readonly hostPort: number;
  /** The host part of the address in the peer network. */
  readonly number: number;
  /**
   * Set if `clientUrl` points directly at this address of the container, so that requests bypass the engine's proxy.
   */
  readonly directAddress?: string;
}

/**
 * How a node finds its cluster. `join`: the members through which it joins, unless it is a founding member.
 */
export interface ClusterConfig {
  readonly peers: readonly NodeSlot[];
  readonly join: readonly NodeSlot[] | undefined;
}

export function slotAt(id: string, index: number, hostPort: number): NodeSlot {
  return { id, clientUrl: `http://127.0.0.1:${hostPort}`, hostPort, number: FIRST_ADDRESS + index };
}
