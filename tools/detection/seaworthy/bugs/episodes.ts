import type { PlantedBug } from './planted-bug.ts';

const CALL = 'client/src/connection/call.ts';
const DURABILITY = 'core/src/raft/durability.ts';
const RECOVERY = 'Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018)';
const SESSIONS = 'Raft thesis §6.3';

function bug(
  id: string,
  what: string,
  precedent: string,
  [file, find, replace]: readonly [string, string, string],
): PlantedBug {
  return { id, what, precedent, edits: [{ file, find, replace }], needsEpisodes: true };
}

/** Bugs in branches that need several faults to meet. */
export const EPISODE_BUGS: readonly PlantedBug[] = [
  bug('votes-for-less-than-it-lost', 'a node that lost entries compares only the terms of logs', RECOVERY, [
    'core/src/raft/state.ts',
    'candidate.term === last.term && candidate.index >= last.index',
    'candidate.term === last.term',
  ]),
  bug('votes-after-unknown-loss', 'a node votes although it does not know how much it lost', RECOVERY, [
    'core/src/raft/state.ts',
    'if (last === null) return false;',
    'if (last === null) return true;',
  ]),
  bug('loss-forgotten-early', 'any entry of the term of the loss makes a log whole', RECOVERY, [
    'core/src/raft/lost-entries.ts',
    'reached.term > lost.term',
    'reached.term >= lost.term',
  ]),
  bug(
    'snapshot-refuses-proposal',
    'a forwarded write that a snapshot contains is reported as never applied',
    SESSIONS,
    ['core/src/node/forwarded-proposals.ts', 'bySnapshot && index <= last.index', 'false'],
  ),
  bug(
    'write-vouches-across-snapshot',
    'a write from before a snapshot counts for the log behind it',
    'Raft §7',
    [DURABILITY, 'for (const write of this.#pending) write.last = 0;', ''],
  ),
  bug(
    'truncated-entries-return',
    'a log that is read again keeps the first entry that was replaced',
    'Raft §5.3',
    [
      'storage-fs/src/wal/replay.ts',
      'this.#entries.length = Math.max(0, this.#entries.length - (this.#last.index - index + 1));',
      'this.#entries.length = Math.max(0, this.#entries.length - (this.#last.index - index));',
    ],
  ),
  bug(
    'lost-answer-forgotten',
    'only the attempt in flight counts for whether a write may have happened',
    SESSIONS,
    [
      CALL,
      'return this.changes && (this.#attemptOpen || this.indeterminateAttempts > 0);',
      'return this.changes && this.#attemptOpen;',
    ],
  ),
  bug('expiry-denies-write', 'a retry in an expired session is reported as without effect', SESSIONS, [
    CALL,
    "else this.#failUnknown('a later attempt was refused', error);",
    'else this.fail(error);',
  ]),
];
