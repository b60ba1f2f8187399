import { PLANTED_BUGS } from '../bugs/catalog.ts';
import type { Bug } from '../planting/bug.ts';
import { SCRIPTS, type Regression } from './regression.ts';

const MEMBERSHIP = 'replica/src/membership';
const SERVICE = 'kv-server/src/service';

function plantedBug(id: string): Bug {
  const bug = PLANTED_BUGS.find((each) => each.id === id);
  if (bug === undefined) throw new Error(`there is no planted bug ${id}`);
  return bug;
}

/** Bugs that the simulator found in the server and its libraries. */
export const PRODUCT_REGRESSIONS: readonly Regression[] = [
  {
    id: 'every-candidacy-is-short',
    what: 'after a crash of the leader, distant members interrupt each other’s elections for ever',
    edits: [
      {
        file: 'core/src/raft/patience.ts',
        find: 'const { electionTicks } = this.#config;\n    if (',
        replace:
          'const { electionTicks } = this.#config;\n    if (this.#hasLostLeader) return this.silenceTicks;\n    if (',
      },
    ],
    testFile: 'chaos/src/seaworthy/simulation/site/site-trial.heavy.test.ts',
    test: 'time bounds with',
    failure: 'a failover after the leader crashed took more than',
  },
  {
    id: 'forwarded-proposal-overwritten',
    what: 'a forwarded proposal is never answered if the next leader gives its index to another',
    edits: [
      {
        file: 'core/src/node/forwarded-proposals.ts',
        find: 'earlier?.settle({ ok: false, error: unknownOutcome() });',
        replace: 'void earlier;',
      },
    ],
    testFile: 'core/src/node/forwarded-proposals.test.ts',
    test: 'two forwarded proposals are both settled',
    failure: "expected [ 'second ok' ] to",
  },
  {
    id: 'waiting-node-knows-no-peer',
    what: 'a node that waits for a program to add it accepts no message',
    edits: [
      {
        file: `${MEMBERSHIP}/peer-addresses.ts`,
        find: 'this.#give([...listed.keys()]);',
        replace: 'this.#give([]);',
      },
    ],
    testFile: `${MEMBERSHIP}/peer-addresses.test.ts`,
    test: 'accepts the listed peers before it has a configuration',
    failure: 'expected [] to',
  },
  {
    id: 'added-node-forgets-list',
    what: 'a node that a program adds again has forgotten the member that leads by then',
    edits: [
      {
        file: `${MEMBERSHIP}/peer-addresses.ts`,
        find: ' || this.#options.record.memberIdentity === null',
        replace: '',
      },
    ],
    testFile: `${MEMBERSHIP}/peer-addresses.test.ts`,
    test: 'keeps accepting a listed peer that is not a member',
    failure: "expected [ 'n1' ] to",
  },
  {
    id: 'upgrade-refuses-old-list',
    what: 'a node of release 0.1.0 refuses its upgrade because its list names a removed member',
    edits: [
      {
        file: `${MEMBERSHIP}/legacy-data.ts`,
        find: '[...new Set([...members, ...listed.keys()])]',
        replace: 'members',
      },
    ],
    testFile: `${MEMBERSHIP}/load-identity.test.ts`,
    test: 'even if its list still names a removed member',
    failure: 'cannot add n3',
  },
  {
    id: 'empty-identity-announced',
    what: 'clients of a cluster of release 0.1.0 refuse its only member once that is upgraded',
    edits: [
      {
        file: 'kv-server/src/server/handshake.ts',
        find: "...(identity === '' ? {} : { identity }),",
        replace: 'identity,',
      },
    ],
    testFile: 'kv-server/src/server/handshake.test.ts',
    test: 'omits the empty identity',
    failure: 'not have property',
  },
  {
    id: 'longer-old-log-starts',
    what: 'a node starts on an old copy of its disk because the log there is longer',
    edits: [
      { file: `${MEMBERSHIP}/stale-data-check.ts`, find: 'lacks(logState, acknowledged) ||', replace: '' },
    ],
    testFile: `${MEMBERSHIP}/stale-data-check.test.ts`,
    test: 'log is longer than it acknowledged',
    failure: 'instead of rejecting',
  },
  {
    id: 'longer-old-log-accepted',
    what: 'a leader accepts an old copy of a disk because the log there is longer',
    edits: [
      {
        file: `${MEMBERSHIP}/judge-peer.ts`,
        find: ' && !lacks(parseLogState(logState), acknowledgedBy(peer, node))',
        replace: '',
      },
    ],
    testFile: `${MEMBERSHIP}/judge-peer.test.ts`,
    test: 'log is longer than the peer acknowledged',
    failure: "to be 'outdated'",
  },
  {
    id: 'repaired-empty-log-founds',
    what: 'a node without data takes the id of a founder after its empty log was repaired',
    edits: [
      {
        file: `${MEMBERSHIP}/legacy-data.ts`,
        find: ' && !(stored.isRepairedToNothing && record.hasWaited)',
        replace: '',
      },
    ],
    testFile: `${MEMBERSHIP}/load-identity.test.ts`,
    test: 'still waiting to join into a founder',
    failure: 'to be null',
  },
  {
    id: 'promotion-undoes-removal',
    what: 'a promotion brings back a member that was just removed',
    edits: [
      {
        file: `${MEMBERSHIP}/member-changes.ts`,
        find: 'this.#assertStays(id);\n      const { voters }',
        replace: 'const { voters }',
      },
    ],
    testFile: `${MEMBERSHIP}/member-changes.test.ts`,
    test: 'does not bring back a member',
    failure: 'member_not_found',
  },
  {
    id: 'dead-node-admitted',
    what: 'a node that died while it asked to join is admitted after its successor',
    edits: [
      {
        file: `${MEMBERSHIP}/member-changes.ts`,
        find: 'if (namesakes().some((other) => other !== id && !predecessors.includes(other))) return [];',
        replace: '',
      },
    ],
    testFile: `${MEMBERSHIP}/member-changes.test.ts`,
    test: 'does not admit a node if another node of that name',
    failure: 'change_in_progress',
  },
  {
    id: 'removals-checked-separately',
    what: 'two simultaneous removals leave no running majority',
    edits: [
      {
        file: `${MEMBERSHIP}/member-changes.ts`,
        find: 'assertDispensable(id, this.#configuration().voters, silent);',
        replace: 'assertDispensable(id, [id, ...others], silent);',
      },
    ],
    testFile: `${MEMBERSHIP}/member-changes.test.ts`,
    test: 'refuses the second of two removals',
    failure: 'quorum_at_risk',
  },
  {
    id: 'deposed-leader-forwards-time',
    what: 'a paused leader passes its time on to its successor, so that leases end early',
    edits: [
      {
        file: 'kv-server/src/service/write-batcher.ts',
        find: 'propose(entry, onOutcome, stamp)',
        replace: 'propose(entry, onOutcome)',
      },
    ],
    testFile: 'kv-server/src/service/kv-service.test.ts',
    test: 'removes the log time from a write that it stamped',
    failure: '[ 3, 500 ]',
  },
  {
    id: 'misdirected-record-ends-log',
    what: 'a repair takes a misdirected old record for the last, so that the node votes for a shorter log',
    edits: [
      {
        file: 'storage-fs/src/wal/find-end.ts',
        find: 'if (found.durable < durable) return { last: null, end };',
        replace: '',
      },
    ],
    testFile: 'storage-fs/src/damage.test.ts',
    test: 'never makes a repaired log underestimate',
    failure: '[ 10 ]',
  },
  {
    ...plantedBug('removed-learner-never-hears'),
    testFile: SCRIPTS,
    test: 'removed as a learner during a partition',
    failure: 'n2 stops',
  },
  {
    id: 'empty-member-asks-nobody',
    what: 'a node that was removed before it received an entry knows no peer to ask',
    edits: [
      {
        file: `${MEMBERSHIP}/member-reconciler.ts`,
        find: '[...now, ...Object.values(past)]',
        replace: 'now',
      },
    ],
    testFile: SCRIPTS,
    test: 'removed before it received its first entry',
    failure: 'n2 stops',
  },
  {
    id: 'watch-during-replay',
    what: 'a node that joins a recovered cluster gives a watch the changes of the old one while it replays them',
    edits: [
      {
        file: 'kv-server/src/service/kv-service.ts',
        find: "admitted === 'watch' || this.#request.isSerializable",
        replace: 'this.#request.isSerializable',
      },
    ],
    testFile: SCRIPTS,
    test: 'serves no watch until it has applied its own admission',
    failure: 'ok: true',
  },
  {
    ...plantedBug('no-news-of-members'),
    testFile: SCRIPTS,
    test: 'all other members were replaced',
    failure: 'n5 catches up',
  },
  {
    ...plantedBug('id-used-twice'),
    testFile: SCRIPTS,
    test: 'gets a new id when it joins again',
    failure: "not include 'n2'",
  },
  {
    id: 'waiting-node-asks-nobody',
    what: 'a node that waits for a program refuses a leader that its options do not name',
    edits: [
      {
        file: `${MEMBERSHIP}/member-reconciler.ts`,
        find: '?? Object.fromEntries(listed);',
        replace: '?? {};',
      },
    ],
    testFile: SCRIPTS,
    test: "can be added by a leader that is not listed in the server's own options",
    failure: 'n3 catches up',
  },
  {
    id: 'restart-answers-from-the-past',
    what: 'a restarted node answers reads before it has applied what it had applied before',
    edits: [
      { file: `${MEMBERSHIP}/restart-guard.ts`, find: '#isCurrent = false;', replace: '#isCurrent = true;' },
    ],
    testFile: 'chaos/src/seaworthy/simulation/restarts.test.ts',
    test: 'crashed right after a write',
    failure: 'never-goes-back',
  },
  {
    ...plantedBug('deposed-leader-denies'),
    testFile: `${SERVICE}/auth/rights-in-flight.test.ts`,
    test: 'does not deny a write for lack of rights',
    failure: "expected [ 'unauthenticated'",
  },
  {
    id: 'deposed-leader-lists-users',
    what: 'a deposed leader lists the users to a credential that its successor has revoked',
    edits: [
      {
        file: `${SERVICE}/kv-service.ts`,
        find: 'this.#batcher.barrier((outcome) => {',
        replace: 'if (this.#leads) return run(); this.#batcher.barrier((outcome) => {',
      },
    ],
    testFile: `${SERVICE}/auth/rights-in-flight.test.ts`,
    test: 'refuses to list users',
    failure: "expected 'ok'",
  },
  {
    id: 'lagging-member-denies-password-change',
    what: 'a member that does not know a new password yet forbids its user to change it',
    edits: [
      { file: `${SERVICE}/auth/accounts.ts`, find: 'await this.#privileges.catchUp();', replace: '' },
      { file: `${SERVICE}/auth/accounts.ts`, find: "'set-user', true)", replace: "'set-user')" },
    ],
    testFile: `${SERVICE}/auth/rights-in-flight.test.ts`,
    test: 'learns the current password only by catching up',
    failure: "expected 'permission_denied'",
  },
  {
    id: 'session-opened-unauthorised',
    what: 'a session is opened without authorisation if access control is turned on while its owner is looked up',
    edits: [{ file: `${SERVICE}/auth/access-guard.ts`, find: 'this.isOn && !wasOn', replace: 'false' }],
    testFile: `${SERVICE}/auth/rights-in-flight.test.ts`,
    test: 'does not let a wrong password open a session',
    failure: "expected [ 'ok' ]",
  },
];
