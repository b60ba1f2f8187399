import { SCRIPTS, type Regression } from './regression.ts';

const ENGINE = 'chaos/src/simulator/engine';
const KEYS = 'chaos/src/seaworthy/ordered-keys';

/** Bugs in the simulator's own checkers, workloads and operators, which caused false alarms. */
export const SIMULATOR_REGRESSIONS: readonly Regression[] = [
  {
    id: 'unseen-release-ignored',
    what: 'a lock counts as held twice if no watch reported its release',
    edits: [
      {
        file: `${KEYS}/checker/locks.ts`,
        find: 'later.limit(holder.operation.to)',
        replace: 'Math.min(through, later.limit(holder.operation.to))',
      },
    ],
    testFile: `${KEYS}/checker/check-keys.test.ts`,
    test: 'does not report a holder that may have released the lock',
    failure: 'equal []',
  },
  {
    id: 'equal-moves-confused',
    what: 'the changes of a move are attributed to an equal one that was never answered',
    edits: [
      {
        file: `${KEYS}/checker/replay.ts`,
        find: "able.find((one) => one.answer?.did === 'txn' && this.#differenceIn(one, revision) === null) ?? ",
        replace: '',
      },
    ],
    testFile: `${KEYS}/checker/check-keys.test.ts`,
    test: 'not to an identical move that got no answer',
    failure: 'equal []',
  },
  {
    id: 'unserved-watch-not-resumed',
    what: 'the workload keeps polling a watch that has ended',
    edits: [
      {
        file: `${KEYS}/watch-generator.ts`,
        find: "error?.startsWith('unavailable:') === true",
        replace: 'false',
      },
    ],
    testFile: `${KEYS}/watch-generator.test.ts`,
    test: 'resumes with a new watch',
    failure: 'to match object',
  },
  {
    id: 'acknowledgement-forgotten',
    what: 'the checker forgets what a node acknowledged before its disk was damaged',
    edits: [
      {
        file: `${ENGINE}/safety/commit-check.ts`,
        find: ', ...(this.#beforeLoss.get(voter) ?? [])',
        replace: '',
      },
    ],
    testFile: `${ENGINE}/safety/safety-checker.test.ts`,
    test: 'acknowledged before its disk was damaged',
    failure: 'committed-on-quorum',
  },
  {
    id: 'join-not-repointed',
    what: 'operators let a node wait for members that have all left',
    edits: [
      {
        file: `${ENGINE}/world/operators.ts`,
        find: 'for (const [node] of wanted) this.#repointJoin(node);',
        replace: '',
      },
    ],
    testFile: SCRIPTS,
    test: 'point a joining node at the leader',
    failure: 'n3 catches up',
  },
  {
    id: 'leftover-abandoned',
    what: 'operators give up removing a member if there is no leader just then',
    edits: [
      {
        file: `${ENGINE}/world/operators.ts`,
        find: '  removeLeftovers(): void {',
        replace: '  removeLeftovers(): void { if (this.#world.leader === undefined) return;',
      },
    ],
    testFile: SCRIPTS,
    test: 'remove a leftover member',
    failure: 'n2 is removed',
  },
  {
    id: 'sole-founder-starts-alone',
    what: 'a founder whose flags name no peer admits members, so operators keep these flags after it has lost its disk',
    edits: [
      {
        file: 'replica/src/membership/member-changes.ts',
        find: 'if (why !== null) throw new MembershipError(code, why);',
        replace: '',
      },
    ],
    testFile: SCRIPTS,
    test: 'make the sole founding node rejoin the others',
    failure: 'committed-durable',
  },
  {
    id: 'client-links-not-healed',
    what: 'the links of clients stay lossy after healing',
    edits: [{ file: `${ENGINE}/world/fault-injector.ts`, find: 'this.#world.clientLoss = 0;', replace: '' }],
    testFile: SCRIPTS,
    test: 'also heals the links to clients when it heals all faults',
    failure: 'expected [] to',
  },
  {
    id: 'damaged-disk-refusal-blamed',
    what: 'the refusal of a damaged disk that lost what it acknowledged counts as a violation',
    edits: [
      {
        file: `${ENGINE}/world/simulated-node.ts`,
        find: "error.code === 'outdated' && this.damaged && !this.isSuspect",
        replace: 'false',
      },
    ],
    testFile: SCRIPTS,
    test: 'damaged disk is refused as outdated',
    failure: 'false-refusal',
  },
  {
    id: 'ended-process-keeps-lock',
    what: 'a process that has given up on its slow disk keeps its lock',
    edits: [
      {
        file: `${ENGINE}/world/simulated-node.ts`,
        find: 'still holds the lock.\n    this.#hasEnded = true;',
        replace: 'still holds the lock.',
      },
    ],
    testFile: SCRIPTS,
    test: 'timed out on a slow disk',
    failure: 'n1 ended by itself',
  },
  {
    id: 'lost-snapshot-not-excused',
    what: 'the checker demands a damaged snapshot that an interrupted start has set aside',
    edits: [
      {
        file: `${ENGINE}/world/simulated-node.ts`,
        find: 'else if (this.#hasLostSnapshot) onRepaired();',
        replace: '',
      },
    ],
    testFile: SCRIPTS,
    test: 'already set its damaged snapshot aside',
    failure: 'snapshot',
  },
];
