import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import type { Fault } from '../../../../packages/chaos/src/simulator/engine/plan.ts';
import type { PlantedBug } from './planted-bug.ts';

const CHANGES = 'replica/src/membership/member-changes.ts';
const RECONCILER = 'replica/src/membership/member-reconciler.ts';
const MEMBERSHIP = 'replica/src/membership/membership.ts';
const BOOTSTRAP = 'replica/src/membership/bootstrap.ts';

/** Repeats the faults of `chosen` every 6 s. */
function every6s(chosen: (atMs: number, round: number) => readonly Fault[]): readonly Fault[] {
  return Array.from({ length: 8 }, (_, round) => chosen(3_000 + 6_000 * round, round)).flat();
}

/** Nodes come and go by the commands of the server. */
const JOINS_AND_REMOVALS: Partial<Plan> = {
  size: 3,
  spares: 2,
  changedBy: 'operators',
  operationsPerSecond: 60,
  faults: every6s((atMs, round) => [
    {
      type: 'join',
      atMs,
      node: 4 + (round % 2),
      as: round % 4 === 3 ? 'learner' : 'voter',
      invited: false,
      replaces: null,
    },
    { type: 'member', atMs: atMs + 3_000, change: 'remove', member: 4 + (round % 2) },
  ]),
};

/** The nodes find each other by a DNS name, as they do in few generated plans. */
const DISCOVERED: Partial<Plan> = { size: 5, changedBy: 'operators', byName: true };

/** Copies of disks are put back, and used a second time. */
const COPIED: Partial<Plan> = {
  size: 3,
  spares: 0,
  changedBy: 'operators',
  operationsPerSecond: 60,
  faults: every6s((atMs, round) => [
    { type: 'crash', atMs: atMs - 1_000, forMs: 100, nodes: [1 + (round % 3)], survival: 1 },
    { type: 'old-disk', atMs: atMs + 2_000, forMs: 400, node: 1 + (round % 3), copiedMs: atMs - 1_500 },
  ]),
};

/** One disk is wiped, and its node asks the others while they restart on slow disks. */
const WIPED_DURING_RESTART: Partial<Plan> = {
  size: 3,
  spares: 0,
  changedBy: 'operators',
  faults: [
    { type: 'emptied-disk', atMs: 6_000, forMs: 2_000, nodes: [1] },
    { type: 'slow-disk', atMs: 7_800, forMs: 4_000, node: 2, factor: 400 },
    { type: 'slow-disk', atMs: 7_800, forMs: 4_000, node: 3, factor: 400 },
    { type: 'crash', atMs: 7_900, forMs: 100, nodes: [2, 3], survival: 1 },
  ],
};

/** Bugs in bootstrap, joining and member identity. */
export const MEMBER_IDENTITY_BUGS: readonly PlantedBug[] = [
  {
    id: 'emptied-node-keeps-its-id',
    what: 'a founder whose disk was wiped gets its old member id again, recognized by its name alone',
    precedent: 'etcd: a member that lost its data directory',
    edits: [
      {
        file: BOOTSTRAP,
        find: '.find((it) => it?.founders[name] === directoryId);',
        replace: '.find((it) => it?.founders[name] !== undefined);',
      },
    ],
  },
  {
    id: 'id-used-twice',
    what: 'a new member gets its plain name as its id, even if an earlier member had that id',
    precedent: 'found by this simulation',
    edits: [
      {
        file: CHANGES,
        find: 'unstarted === null ? laterId(name, directoryId)',
        replace: 'unstarted === null ? name',
      },
    ],
    overrides: JOINS_AND_REMOVALS,
  },
  {
    id: 'birth-without-all',
    what: 'a node bootstraps a cluster without the listed members that do not respond',
    precedent: 'Consul: bootstrap without bootstrap_expect',
    edits: [
      {
        file: BOOTSTRAP,
        find: '    if (silent.length > 0)\n      return this.#wait(',
        replace: '    if (silent.length > members.size)\n      return this.#wait(',
      },
      {
        file: BOOTSTRAP,
        find: '    const wrong = [...members].find(',
        replace: '    const wrong = [...members].slice(members.size).find(',
      },
    ],
  },
  {
    id: 'birth-beside-silent-addresses',
    what: 'empty nodes begin a cluster once they are as many as expected, although other addresses of their DNS name are silent',
    precedent: 'this server, grown from three nodes to five, after three volumes were lost',
    edits: [
      {
        file: BOOTSTRAP,
        find: '    if (silent.length > 0)\n      return (\n',
        replace: '    if (silent.length < 0)\n      return (\n',
      },
    ],
    overrides: DISCOVERED,
  },
  {
    id: 'no-birth-beyond-expected',
    what: 'empty nodes that are more than expected wait for ever',
    precedent: 'this server, with five replicas and --expect 3',
    edits: [{ file: BOOTSTRAP, find: 'if (names.length < count)', replace: 'if (names.length !== count)' }],
    overrides: DISCOVERED,
  },
  {
    id: 'unborn-while-reading',
    what: 'a node that still reads its data answers like one that has none',
    precedent: 'a node that is asked before it has recovered',
    edits: [
      {
        file: MEMBERSHIP,
        find: '        if (!this.#isDecided)\n',
        replace: '        if (!this.#isDecided && this.#bootstrap !== null)\n',
      },
      {
        file: MEMBERSHIP,
        find: '      bootstrap: this.#bootstrap,',
        replace:
          '      bootstrap: this.#bootstrap ?? { party: [...this.#options.listed.keys()].sort(), sees: {} } as never,',
      },
    ],
    overrides: WIPED_DURING_RESTART,
  },
  {
    id: 'lineage-not-looked-at',
    what: 'peers do not check whether the data of a node descends from the incarnation that they saw',
    precedent: 'a virtual machine put back to an earlier state',
    edits: [
      {
        file: 'replica/src/membership/incarnation-history.ts',
        find: '  return recent[index] === seen.start;',
        replace: '  return recent[index] !== null;',
      },
      {
        file: 'replica/src/membership/judge-peer.ts',
        find: 'if (holdsAll && ',
        replace: 'if (',
      },
      {
        file: 'replica/src/membership/stale-data-check.ts',
        find: 'if (isBehind || ',
        replace: 'if (',
      },
      {
        file: 'replica/src/membership/rollback-guard.ts',
        find: 'const last = endOfLog();',
        replace: 'const last = undefined;',
      },
    ],
    overrides: COPIED,
  },
  {
    id: 'newcomer-votes-at-once',
    what: 'a newcomer is made a voter before it has caught up',
    precedent: 'thesis 4.2.1',
    edits: [
      {
        file: CHANGES,
        find: "{ type: 'add-learner', id, address } as const",
        replace: "{ type: 'add-voter', id, address } as const",
      },
      {
        file: 'core/src/raft/membership.ts',
        find: 'leadership.catchUps.get(voter)?.done === true,',
        replace: 'leadership.catchUps.get(voter) !== undefined,',
      },
    ],
    overrides: JOINS_AND_REMOVALS,
  },
  {
    id: 'predecessor-stays',
    what: 'a node that returns with an empty disk becomes a voter beside its former member id',
    precedent: 'etcd: a member that is never removed',
    edits: [
      {
        file: CHANGES,
        find: '(other) => other !== id && (other === replaces || isNamed(other, nameOf(id))),',
        replace: '(other) => other !== id && other === replaces && isNamed(other, nameOf(id)),',
      },
    ],
  },
  {
    id: 'removed-learner-never-hears',
    what: 'a node that cannot campaign takes its silent leader for alive, and never asks whether it is a member',
    precedent: 'found by this simulation',
    edits: [
      {
        file: 'core/src/raft/raft.ts',
        find: '      if (state.leader !== null) state.setRole(state.current, null);',
        replace: '',
      },
    ],
    overrides: {
      ...JOINS_AND_REMOVALS,
      size: 1,
      faults: every6s((atMs, round) => [
        { type: 'join', atMs, node: 2 + (round % 2), as: 'learner', invited: false, replaces: null },
        { type: 'member', atMs: atMs + 400, change: 'remove', member: 2 + (round % 2) },
      ]),
    },
  },
  {
    id: 'no-news-of-members',
    what: 'a node that was down while all other members were replaced does not learn their addresses',
    precedent: 'found by this simulation',
    edits: [
      {
        file: RECONCILER,
        find: 'if (id !== node.id && address !== null) setPeerAddress(network, id as NodeId, address);',
        replace: 'if (id === node.id && address === null) network.setPeer?.(id as NodeId, address ?? id);',
      },
    ],
    overrides: {
      size: 5,
      spares: 0,
      changedBy: 'operators',
      faults: [
        { type: 'crash', atMs: 3_000, forMs: 35_000, nodes: [5], survival: 1 },
        ...[1, 2, 3, 4].map((node) => ({
          type: 'emptied-disk' as const,
          atMs: 8_000 * node - 4_000,
          forMs: 100,
          nodes: [node],
        })),
      ],
    },
  },
  {
    id: 'wrong-list-believed',
    what: 'a member list with an unknown name is accepted at startup, and its names become the members',
    precedent: 'what this server did before its members belonged to the data',
    edits: [
      {
        file: 'replica/src/node/member.ts',
        find: '      await this.#takePart(ports, id, Object.keys(founders).map(nodeId));',
        replace:
          '      await this.#takePart(ports, this.#options.id, [...this.#members.keys()].length > 0 ? [...this.#members.keys()] : Object.keys(founders).map(nodeId));',
      },
    ],
  },
];
