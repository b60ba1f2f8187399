import { messageOf } from '../../errors.ts';
import { awaitWithin, withDeadline } from '../../util/deadline.ts';
import { askStatus, SLOW_STATUS_MS } from './ask-status.ts';
import type { Environment, NodeAddress } from './environment.ts';
import type { NodeStatus } from './system.ts';

/**
 * The limits on how long a poll waits for a node. Within them, it waits twice as long as the node's last answer took. A
 * paused node never answers.
 */
const PATIENCE_MS = { least: 400, most: SLOW_STATUS_MS };

type Polled = Pick<Environment, 'nodes' | 'system' | 'listens' | 'relay'>;

export interface Leader {
  readonly node: string;
  readonly term: number;
}

export interface Roles {
  /**
   * Among the nodes that claim to be leader, the node with the highest term. If terms are equal, the node that began to
   * claim it most recently.
   */
  readonly leader: Leader | undefined;
  /** All nodes that claim to be leader. */
  readonly leaders: readonly string[];
  /** The leaders that other nodes name, in a system with terms. */
  readonly followed: readonly string[];
  readonly answering: readonly string[];
}

/** What is known of one node. */
interface Contact {
  /** The latest answer, or why there was none. */
  status: NodeStatus | string;
  /** Requests are numbered, so that a late answer does not replace a newer one. */
  asked: number;
  settled: number;
  latencyMs: number;
  /** Whether a request is kept open beyond its poll, to learn how slow the node is. */
  isProbed: boolean;
}

const byEnvironment = new WeakMap<Polled, RolePoller>();

/**
 * The only poller of the nodes' roles in an environment. A run polls continuously, and a fault polls when it needs a
 * fresh answer.
 */
export class RolePoller {
  /** Called after each answer. */
  onAnswer: () => void = () => undefined;
  /** The nodes that claimed to lead in their last answer, in the order in which they began to claim it. */
  readonly claimants = new Set<string>();
  /** The nodes that have ever said that they are standbys. */
  readonly standbys = new Set<string>();
  readonly #environment: Polled;
  readonly #contacts = new Map<string, Contact>();

  private constructor(environment: Polled) {
    this.#environment = environment;
  }

  static of(environment: Polled): RolePoller {
    const poller = byEnvironment.get(environment) ?? new RolePoller(environment);
    byEnvironment.set(environment, poller);
    return poller;
  }

  /** Asks these nodes now, and returns the roles among them. */
  async poll(nodes = this.#environment.nodes, signal?: AbortSignal): Promise<Roles> {
    await Promise.all(nodes.map((node) => this.#ask(node, signal)));
    return this.roles(nodes);
  }

  /** The roles according to the latest answers of these nodes. */
  roles(nodes = this.#environment.nodes): Roles {
    const statuses = new Map<string, NodeStatus>();
    for (const { id } of nodes) {
      const status = this.#contacts.get(id)?.status;
      if (typeof status === 'object') statuses.set(id, status);
    }
    const leaders = [...this.claimants].filter((node) => statuses.has(node));
    const terms = leaders.map((node) => ({ node, term: statuses.get(node)?.term ?? 0 }));
    return {
      leader: terms.sort((a, b) => a.term - b.term).at(-1),
      leaders,
      followed: [...statuses].flatMap(([id, { leader = id, term }]) =>
        leader !== id && term > 0 ? [leader] : [],
      ),
      answering: [...statuses.keys()],
    };
  }

  /** Each node's last role, or the error of its last poll. */
  describe(): string[] {
    const lines = [...this.#contacts].map(
      ([node, { status }]) =>
        `${node}: ${typeof status === 'string' ? status : `its role is ${JSON.stringify(status.role)}`}`,
    );
    return lines.sort();
  }

  async #ask(node: NodeAddress, signal: AbortSignal | undefined): Promise<void> {
    const contact = this.#contacts.get(node.id) ?? {
      status: 'not asked',
      asked: 0,
      settled: 0,
      latencyMs: 0,
      isProbed: false,
    };
    this.#contacts.set(node.id, contact);
    const [number, begin, isProbe] = [++contact.asked, performance.now(), !contact.isProbed];
    const patienceMs = Math.min(PATIENCE_MS.most, Math.max(PATIENCE_MS.least, 2 * contact.latencyMs));
    const settle = (status: Contact['status']): void => {
      if (typeof status === 'object') contact.latencyMs = performance.now() - begin;
      if (number < contact.settled || signal?.aborted === true) return;
      [contact.status, contact.settled] = [status, number];
      if (typeof status === 'object' && status.role === 'leader') this.claimants.add(node.id);
      else if (typeof status === 'object') this.claimants.delete(node.id);
      if (typeof status === 'object' && status.role === 'standby') this.standbys.add(node.id);
      this.onAnswer();
    };
    contact.isProbed = true;
    const asking = withDeadline(isProbe ? PATIENCE_MS.most : patienceMs, signal, (late) =>
      askStatus(this.#environment, node, late),
    )
      // A node that is down, partitioned or paused does not answer; that is expected under faults.
      .catch(messageOf)
      .then((status) => {
        if (isProbe) contact.isProbed = false;
        settle(status);
      });
    await awaitWithin(asking, {
      timeoutMs: patienceMs,
      onExpiry: () => settle(`no answer within ${patienceMs} ms`),
    });
  }
}

/** Asks the nodes of an environment for their roles now; by default all of them. */
export function pollRoles(environment: Polled, nodes = environment.nodes): Promise<Roles> {
  return RolePoller.of(environment).poll(nodes);
}
