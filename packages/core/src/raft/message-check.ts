import { decodeConfiguration, whyNoConfiguration } from './configuration.ts';
import type { AppendRequest, EntriesRequest, Message } from './message.ts';
import { isSnapshotId, type Entry, type LogPosition, type SnapshotMeta } from './types.ts';

/** Every term up to this one is accepted. Even an election every millisecond would take 34 years to reach it. */
export const OPEN_TERMS = 2 ** 40;
/**
 * Above {@link OPEN_TERMS}, a node accepts only terms that are at most this far ahead of its own term. Without any
 * bound, one forged term could use up the range of terms and prevent all further elections. With a fixed bound, a
 * forged term at that bound would make every node refuse the next election. With this rule, a node that a forged
 * message has moved to {@link OPEN_TERMS} still accepts later candidates. A node that was offline at that time does not
 * accept them, and has to be replaced.
 */
export const MAX_TERM_LEAP = 2 ** 20;
/**
 * The highest accepted index. A forged position beyond it could use up the range of indexes, so that no entry could
 * follow.
 */
const MAX_INDEX = 2 ** 52;

function isWhole(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function isPosition({ index, term }: LogPosition, limit: number): boolean {
  // Only the position before the log has term 0.
  return (
    isWhole(index) && index <= MAX_INDEX && isWhole(term) && term <= limit && (index === 0) === (term === 0)
  );
}

/** Whether a node whose current term is `own` may accept a message of `term`. */
function isTerm(term: number, own: number): boolean {
  return isWhole(term) && term <= Math.max(OPEN_TERMS, own + MAX_TERM_LEAP);
}

/**
 * Whether `message` cannot have come from a correct node, whatever that node's state. `own` is the receiver's term. A
 * transport checks the format of a message, whereas this function checks its content.
 */
export function isImpossible(message: Message, own: number): boolean {
  const { term } = message;
  if (!isTerm(term, own)) return true;
  switch (message.type) {
    case 'pre-vote-request':
      return term === 0 || !isPosition(message.last, term - 1);
    case 'vote-request':
      return term === 0 || !isPosition(message.last, term - 1);
    case 'pre-vote-response':
    case 'vote-response':
      return false;
    case 'append-request':
      return isImpossibleAppend(message);
    case 'append-accepted':
      return !isWhole(message.match) || !isWhole(message.round);
    case 'append-rejected':
      return !isWhole(message.previous) || !isPosition(message.hint, term) || !isWhole(message.round);
    case 'heartbeat-request':
      return term === 0 || !isWhole(message.commit) || !isWhole(message.round);
    case 'heartbeat-response':
      return !isWhole(message.round);
    case 'early-commit':
    case 'commit-request':
      return term === 0 || !isPlace(message.index);
    case 'timeout-now':
      return term === 0 || !isPosition(message.last, term);
    case 'entries-request':
      return isImpossibleEntriesRequest(message);
    case 'entries-response':
      return !isPlace(message.from) || areImpossible(message.entries, message.from - 1, 0, term);
    case 'read-request':
    case 'propose-request':
    case 'propose-refused':
      return term === 0 || !isWhole(message.incarnation) || !isWhole(message.id);
    case 'read-response':
      return term === 0 || !isWhole(message.incarnation) || !isWhole(message.id) || !isWhole(message.index);
    case 'propose-accepted':
      return term === 0 || !isWhole(message.incarnation) || !isWhole(message.id) || !isWhole(message.first);
  }
}

/** Whether these are the bytes of a configuration that has a voter. */
function decides(data: Uint8Array): boolean {
  const decoded = decodeConfiguration(data);
  return typeof decoded !== 'string' && decoded.voters.length > 0;
}

/**
 * Whether the offer of the snapshot `meta` in `term` cannot have come from a correct node. `own` is the receiver's
 * term.
 */
export function isImpossibleOffer(term: number, meta: SnapshotMeta, own: number): boolean {
  return (
    !isTerm(term, own) ||
    meta.index === 0 ||
    !isPosition(meta, term) ||
    !isSnapshotId(meta.id) ||
    whyNoConfiguration(meta.configuration) !== null ||
    meta.configuration.voters.length === 0
  );
}

function isImpossibleAppend({ term, previous, entries, commit, round }: AppendRequest): boolean {
  if (term === 0 || !isPosition(previous, term) || !isWhole(commit) || !isWhole(round)) return true;
  return areImpossible(entries, previous.index, previous.term, term);
}

/**
 * Whether these entries cannot follow an entry with the index `index` and the term `newest`, in the log of a node whose
 * current term is `limit`.
 */
function areImpossible(entries: readonly Entry[], index: number, newest: number, limit: number): boolean {
  return entries.some((entry, offset) => {
    const before = entries[offset - 1]?.term ?? newest;
    if (entry.index !== index + 1 + offset || !isWhole(entry.term)) return true;
    if (entry.term === 0 || entry.term < before || entry.term > limit) return true;
    return entry.kind === 'configuration' && !decides(entry.data);
  });
}

function isImpossibleEntriesRequest({ term, from, through, entriesTerm }: EntriesRequest): boolean {
  if (!isPlace(from) || !isPlace(through) || through < from) return true;
  return !isWhole(entriesTerm) || entriesTerm === 0 || entriesTerm > term;
}

/** Whether `index` is a possible index of an entry. */
function isPlace(index: number): boolean {
  return isWhole(index) && index > 0 && index <= MAX_INDEX;
}
