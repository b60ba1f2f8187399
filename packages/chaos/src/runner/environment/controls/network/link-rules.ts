// Rules affect links in ways that a cut or a shape cannot: they drop the packets of one port, reset connections, or
// hide a name. They are implemented by packet filters, by the proxies between local nodes, and by the proxies between
// the test and the nodes.
import type { Link } from '../../environment.ts';

/** The name for the end of a link that is the test, or the clients of a run. No service or node can have this name. */
export const TEST = '@test';

/**
 * A link that can be limited to one port. If `port` is set, it covers only the traffic that has this port at either
 * end.
 */
export interface PortLink extends Link {
  readonly port?: number | undefined;
}

/**
 * - `drop`: what `from` sends does not arrive.
 * - `reset`: the TCP connections between the two ends are reset, and so is each new connection.
 * - `reset-open`: the connections that are open now are reset, but new connections work.
 * - `abandon`: the open connections are reset only at `from`, so that they stay half-open at `to`.
 * - `hide-name`: `from` cannot resolve the names of `to`.
 */
export type LinkAction = 'drop' | 'reset' | 'reset-open' | 'abandon' | 'hide-name';

export interface LinkRule {
  readonly action: LinkAction;
  readonly links: readonly PortLink[];
  /** For `hide-name`: the names of each node. */
  readonly names?: Readonly<Record<string, readonly string[]>>;
}

/** Rules are independent of each other, of cuts and of shapes. */
export interface LinkRules {
  /** Why rules with this action cannot be applied here; undefined if they can. */
  unsupported(action: LinkAction): Promise<string | undefined>;
  /**
   * Resolves when the rule is in force. It replaces an earlier rule with the same `id`, and continues that rule's
   * count.
   */
  add(id: string, rule: LinkRule): Promise<void>;
  /** How many packets the rule has dropped, connections it has reset, or lookups it has failed. */
  count(id: string): Promise<number>;
  /** Does nothing for an unknown `id`. */
  remove(id: string): Promise<void>;
  /**
   * The links on which TCP connections were opened, each from the caller to the callee. Packet filters know only the
   * connections that are open now.
   */
  callers?(): Promise<readonly Link[]>;
  /**
   * Whether a node listens on a port that it has not declared. This method is missing if rules can apply only to
   * declared ports.
   */
  listens?(node: string, port: number): Promise<boolean>;
}

export function endsAtTest({ from, to }: Link): boolean {
  return from === TEST || to === TEST;
}

/** Whether one of `links` includes the traffic from `from` to `to` on this port. */
export function covers(links: readonly PortLink[], { from, to, port }: PortLink): boolean {
  return links.some((link) => link.from === from && link.to === to && (link.port ?? port) === port);
}

/** Whether one of `links` includes either direction of a connection. */
export function coversConnection(links: readonly PortLink[], link: PortLink): boolean {
  return covers(links, link) || covers(links, { ...link, from: link.to, to: link.from });
}
