import { isVoter } from '../../raft/configuration.ts';
import { isQuorum } from '../../raft/quorum.ts';
import type { NodeId } from '../../raft/types.ts';
import type { RaftView } from '../../raft/view.ts';
import type { ScriptedCluster } from '../scripted-cluster.ts';
import type { ScriptedNode } from '../scripted-node.ts';

/** The term of each entry of a log, starting at index 1 and including compacted entries. */
export type Terms = readonly number[];

/** One node as the specification sees it. */
export interface Member {
  readonly id: NodeId;
  /** The log in memory or, if the node is down, the log on its disk. */
  readonly log: Terms;
  readonly durable: Terms;
  /** The entries that the node knows to be committed, and the rest of its visible state. Null if the node is down. */
  readonly running: { readonly committed: Terms; readonly view: RaftView } | null;
}

/** A cluster after one step. */
export interface Scene {
  readonly members: readonly Member[];
  /** Everything that any node ever knew to be committed. */
  readonly everCommitted: Terms;
  /** For each entry of `everCommitted`, the term in which it was committed, or a later term. */
  readonly committedIn: Terms;
  /** For each term, the nodes that were ever observed as its leader. */
  readonly leaders: ReadonlyMap<number, ReadonlySet<NodeId>>;
}

/** Checks a property. Returns the number of items that were checked, or null if the property is violated. */
export type Property = (scene: Scene) => number | null;

/** The invariants of etcd's TLA+ specification of Raft, adapted to this design. */
export const SPECIFICATION = {
  LogInv: (scene) =>
    all(pairs(runningIn(scene)), ([one, other]) => {
      return one.committed.length > other.committed.length || isPrefix(one.committed, other.committed);
    }),

  // This is checked over the whole history. Two nodes may lead at once in different terms, but a term must never get a
  // second leader, even later.
  MoreThanOneLeaderInv: ({ leaders }) => all([...leaders.values()], (ofTerm) => ofTerm.size === 1),

  ElectionSafetyInv: (scene) =>
    all(leadersIn(scene), ({ log, view: { term } }) =>
      scene.members.every((other) => other.log.lastIndexOf(term) <= log.lastIndexOf(term)),
    ),

  LogMatchingInv: ({ members }) =>
    all(pairs(members), ([one, other]) => {
      const agree = one.log.findLastIndex((term, offset) => other.log[offset] === term);
      return isPrefix(one.log.slice(0, agree + 1), other.log);
    }),

  QuorumLogInv: (scene) =>
    all(runningIn(scene), ({ view, committed }) =>
      meetsEveryQuorum(scene, view, ({ log }) => isPrefix(committed, log)),
    ),

  // This is checked only for nodes that could be elected, not for every pair of logs. A log that is newer than another
  // node's log may still lack entries that the other node knows to be committed (figure 8).
  MoreUpToDateCorrectInv: (scene) =>
    all(
      runningIn(scene).filter((member) => couldBeElected(scene, member)),
      ({ log }) => isPrefix(scene.everCommitted, log),
    ),

  // This uses the term in which an entry was committed, not the entry's own term. Leaders of the terms between those
  // two may lack the entry (figure 8).
  LeaderCompletenessInv: ({ everCommitted, committedIn, ...scene }) =>
    all(leadersIn(scene), ({ log, view }) =>
      everCommitted.every((term, offset) => (committedIn[offset] ?? 0) >= view.term || log[offset] === term),
    ),

  // Committed entries are on the disks of a quorum, which need not include the leader (thesis §10.2.1).
  CommittedIsDurableInv: (scene) =>
    all(runningIn(scene), ({ view, committed }) =>
      meetsEveryQuorum(scene, view, ({ durable }) => isPrefix(committed, durable)),
    ),
} satisfies Readonly<Record<string, Property>>;

export type PropertyName = keyof typeof SPECIFICATION;

export const PROPERTY_NAMES = Object.keys(SPECIFICATION) as PropertyName[];

/** A running node. */
type Running = Omit<Member, 'running'> & NonNullable<Member['running']>;

function runningIn({ members }: Pick<Scene, 'members'>): Running[] {
  return members.flatMap(({ running, ...rest }) => (running === null ? [] : [{ ...rest, ...running }]));
}

function leadersIn(scene: Pick<Scene, 'members'>): Running[] {
  return runningIn(scene).filter(({ view }) => view.role === 'leader');
}

function all<Item>(items: readonly Item[], holds: (item: Item) => boolean): number | null {
  return items.every(holds) ? items.length : null;
}

function pairs<Item>(items: readonly Item[]): (readonly [Item, Item])[] {
  return items.flatMap((one) => items.filter((other) => other !== one).map((other) => [one, other] as const));
}

function isPrefix(prefix: Terms, log: Terms): boolean {
  return prefix.every((term, offset) => log[offset] === term);
}

function isUpToDate(log: Terms, other: Terms): boolean {
  const [own, others] = [log.at(-1) ?? 0, other.at(-1) ?? 0];
  return own > others || (own === others && log.length >= other.length);
}

/** Whether every quorum of a node's configuration has a member for which `holds` is true. */
function meetsEveryQuorum(
  { members }: Scene,
  { configuration }: RaftView,
  holds: (member: Member) => boolean,
): boolean {
  return !isQuorum(configuration, (voter) => members.some((member) => member.id === voter && !holds(member)));
}

/** Whether a quorum could vote for a node, judging only by the logs. */
function couldBeElected({ members }: Scene, { id, log, view: { configuration } }: Running): boolean {
  const grants = (voter: NodeId): boolean =>
    members.some((member) => member.id === voter && isUpToDate(log, member.log));
  return isVoter(configuration, id) && isQuorum(configuration, grants);
}

/** Observes a cluster after each of its steps. */
export class Spectator {
  readonly #committedIn: number[] = [];
  readonly #leaders = new Map<number, Set<NodeId>>();

  look({ nodes, invariants }: ScriptedCluster): Scene {
    const everCommitted = invariants.committed.map(({ term }) => term);
    const members = nodes.map((node) => memberOf(node, everCommitted));
    const running = runningIn({ members });
    for (const { id, view } of running) {
      if (view.role !== 'leader') continue;
      this.#leaders.set(view.term, (this.#leaders.get(view.term) ?? new Set()).add(id));
    }
    while (this.#committedIn.length < everCommitted.length) {
      const knows = running.filter(({ committed }) => committed.length > this.#committedIn.length);
      this.#committedIn.push(Math.min(...knows.map(({ view }) => view.term)));
    }
    return { members, everCommitted, committedIn: this.#committedIn, leaders: this.#leaders };
  }
}

function memberOf(node: ScriptedNode, everCommitted: Terms): Member {
  const { id, disk, applied } = node;
  const durable = [
    ...everCommitted.slice(0, disk.base.index),
    ...disk.entries.map((entry): number => entry.term),
  ];
  if (!node.alive) return { id, log: durable, durable, running: null };
  const { view } = node;
  const committed = applied.map((entry): number => entry.term);
  const log = [...committed];
  for (let index = committed.length + 1; index <= view.last; index++)
    log.push(node.termAt(index) ?? Number.NaN);
  return { id, log, durable, running: { committed, view } };
}
