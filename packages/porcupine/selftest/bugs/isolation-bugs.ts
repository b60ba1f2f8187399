import type { Bug } from './bug.ts';

/** Mistakes that accuse a database wrongly. */
const FALSE_ALARMS: readonly Bug[] = [
  {
    id: 'snapshot-forbids-adjacent-rw',
    what: 'the graph for snapshot isolation has paths with two rw edges in a row',
    edit: {
      file: 'isolation/graph/split.ts',
      find: '(kindOf(label[edge]!) === Kind.rw ? 1 : 0)',
      replace: '0',
    },
  },
  {
    id: 'update-lost-to-itself',
    what: 'a transaction that reads a key and writes it twice loses an update to itself',
    edit: {
      file: 'isolation/versions/analysis.ts',
      find: 'if (update[version] === NONE)',
      replace: 'if (update[version] === NONE && writes.previous[write] === NONE)',
    },
  },
  {
    id: 'frontier-shared-by-keys',
    what: 'the versions that precede a write in real time are one set for all keys',
    edit: {
      file: 'isolation/versions/register-order.ts',
      find: 'frontiers[key] = frontier;',
      replace: 'frontiers.fill(frontier);',
    },
  },
  {
    id: 'own-appends-reversed',
    what: "a transaction's own appends are expected in reverse",
    edit: {
      file: 'isolation/versions/reads.ts',
      find: 'lists.appendAt(list, --length) !== own',
      replace: 'lists.appendAt(list, this.#lengthOf(step) - length--) !== own',
    },
  },
  {
    id: 'elements-compared-by-size',
    what: 'two lists agree where one has the smaller value, so names matter',
    edit: {
      file: 'isolation/versions/lists.ts',
      find: 'elements[at] === longest.elements[at]',
      replace: 'elements[at]! <= longest.elements[at]!',
    },
  },
  {
    id: 'unknown-outcome-precedes',
    what: 'a transaction of unknown outcome precedes the next of its process',
    edit: {
      file: 'isolation/versions/precedence.ts',
      find: 'if (session !== NONE) this.inSession[row] = latest[session]!;',
      replace:
        'if (session !== NONE) this.inSession[row] = latest[session]!;\nif (session !== NONE && table.outcome.data[row] === Outcome.info) latest[session] = row;',
    },
  },
  {
    id: 'unknown-outcome-committed',
    what: 'a transaction of unknown outcome counts as committed although no read shows it',
    edit: {
      file: 'isolation/versions/writes.ts',
      find: 'outcome === Outcome.ok ? 1 : 0',
      replace: 'outcome === Outcome.fail ? 0 : 1',
    },
  },
  {
    id: 'unknown-outcome-reads',
    what: 'the empty reads of a transaction of unknown outcome count',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: 'else if (outcome !== Outcome.ok) continue;',
      replace: 'else if (outcome !== Outcome.ok && this.#lists !== undefined) continue;',
    },
  },
  {
    id: 'real-time-blamed-on-read-uncommitted',
    what: 'what real time says of versions is used at every level',
    edit: {
      file: 'isolation/versions/version-order.ts',
      find: '[Reason.readLater]: { base: Base.snapshotIsolation, order: Order.realtime }',
      replace: '[Reason.readLater]: { base: Base.readUncommitted, order: Order.none }',
    },
  },
  {
    id: 'session-reads-at-read-committed',
    what: 'a session must not read an older version at read committed',
    edit: {
      file: 'isolation/versions/version-order.ts',
      find: '[Reason.readLaterInSession]: { base: Base.causal,',
      replace: '[Reason.readLaterInSession]: { base: Base.readCommitted,',
    },
  },
  {
    id: 'equal-commits-ordered',
    what: 'equal commit numbers order their transactions',
    edit: {
      file: 'isolation/versions/commit-order.ts',
      find: 'group.commit < commit',
      replace: 'group.commit <= commit',
    },
  },
  {
    id: 'write-skew-at-snapshot-isolation',
    what: 'snapshot isolation is blamed for write skew',
    edit: {
      file: 'isolation/cycles/classify.ts',
      find: "'write skew', Base.repeatableRead]",
      replace: "'write skew', Base.snapshotIsolation]",
    },
  },
  {
    id: 'clocks-of-another-session',
    what: 'the causal check uses clocks that an earlier session left behind',
    edit: {
      file: 'isolation/versions/causality.ts',
      find: 'place >= start && place < end ?',
      replace: 'place !== NONE && start <= end ?',
    },
  },
];

/** Mistakes that miss a violation, or prove a level that does not hold. */
const MISSES: readonly Bug[] = [
  {
    id: 'nil-is-not-yet-read',
    what: 'a read that found nothing counts as no read',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: 'if (first === NONE) {',
      replace: 'if (first === NONE || this.#writes.isInitial(this.#firstVersion[key]!)) {',
    },
  },
  {
    id: 'unread-appends-unordered',
    what: 'appends that nobody read give no edges',
    edit: {
      file: 'isolation/versions/list-order.ts',
      find: 'if (isFirstUnread && ',
      replace: 'if (false && ',
    },
  },
  {
    id: 'snapshot-allows-long-fork',
    what: 'snapshot isolation forbids only cycles with one rw edge',
    edit: {
      file: 'isolation/cycles/classify.ts',
      find: 'if (hasAdjacentAntiDependencies(edges)) return',
      replace: 'if (count > 1) return',
    },
  },
  {
    id: 'lost-update-unseen',
    what: 'lost updates are not looked for',
    edit: {
      file: 'isolation/versions/analysis.ts',
      find: 'findLostUpdates(accesses, writes, findings);',
      replace: '',
    },
  },
  {
    id: 'sessions-unseen',
    what: 'sessions give no edges',
    edit: {
      file: 'isolation/versions/precedence.ts',
      find: 'if (session !== NONE) latest[session] = row;',
      replace: '',
    },
  },
  {
    id: 'real-time-one-short',
    what: 'the last completion before an invocation does not precede it',
    edit: {
      file: 'isolation/versions/precedence.ts',
      find: 'if (before > 0) this.inTime[row] = okRows[before - 1]!;',
      replace: 'if (before > 1) this.inTime[row] = okRows[before - 2]!;',
    },
  },
  {
    id: 'future-read-unseen',
    what: 'a list may show what its reader appends later',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: "this.#findings.add('future', read, step);",
      replace: 'return;',
    },
  },
  {
    id: 'garbage-register-unseen',
    what: 'a register may hold a value that nobody wrote',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: "return this.#findings.add('garbage', step);",
      replace: 'return;',
    },
  },
  {
    id: 'unknown-register-writes-unordered',
    what: 'a register write of unknown outcome stays uncommitted although it was read',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: 'writes.markSeen(version, step);',
      replace: '',
    },
  },
  {
    id: 'stale-register-unseen',
    what: 'real time does not order the versions of a register',
    edit: {
      file: 'isolation/versions/register-order.ts',
      find: '  orderByRealTime(analysis);\n',
      replace: '',
    },
  },
  {
    id: 'fractured-read-unseen',
    what: 'read atomic allows fractured reads',
    edit: {
      file: 'isolation/find-anomalies.ts',
      find: 'offer(findFracturedReads(analysis));',
      replace: '',
    },
  },
  {
    id: 'own-write-unseen',
    what: 'a transaction may miss its own write of a register',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: "version === own ? undefined : this.#findings.add('own-write', step, own)",
      replace: 'undefined',
    },
  },
  {
    id: 'intermediate-read-unseen',
    what: 'a read may end at a write that was not the last of its transaction',
    edit: {
      file: 'isolation/versions/reads.ts',
      find: "if (isIntermediate) this.#findings.add('intermediate', step, version);",
      replace: '',
    },
  },
  {
    id: 'append-order-unseen',
    what: "a list may show a transaction's appends in any order",
    edit: {
      file: 'isolation/versions/lists.ts',
      find: 'previous !== NONE && this.shownBy[previous] !== list',
      replace: 'false',
    },
  },
  {
    id: 'causality-needs-a-session',
    what: 'a causality violation by reads alone is blamed on snapshot isolation only',
    edit: {
      file: 'isolation/cycles/classify.ts',
      find: 'base === Base.causal ? Order.session : Order.none',
      replace: 'Order.none',
    },
  },
  {
    id: 'commit-order-unused',
    what: 'the reported commit order is left out',
    edit: {
      file: 'isolation/find-anomalies.ts',
      find: '= orderByCommit(analysis);',
      replace: '= true;',
    },
  },
  {
    id: 'replay-without-locks',
    what: 'the replay that proves snapshot isolation lets two writers of a key overlap',
    edit: {
      file: 'isolation/graph/schedule.ts',
      find: 'this.#isLocked[key] = 1;',
      replace: 'this.#isLocked[key] = 0;',
    },
  },
  {
    id: 'replay-never-fails',
    what: 'a replay that gets stuck proves its level',
    edit: {
      file: 'isolation/graph/schedule.ts',
      find: 'return uncommitted === 0;',
      replace: 'return true;',
    },
  },
];

/** Mistakes in the isolation checker. Many of them were once made in Elle. */
export const ISOLATION_BUGS: readonly Bug[] = [...FALSE_ALARMS, ...MISSES];
