import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { sleepUnlessAborted } from '../system/timeouts.ts';
import type { Encoding, Transaction } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { ConflictQueue, type Ticket } from './conflict-queue.ts';
import { Draft } from './draft.ts';
import { remainderOf, revokeIfEmpty } from './put-keys.ts';
import { TransactionDeadline } from './transaction-deadline.ts';
import { onlyOutcome } from './transaction-results.ts';

const MAX_PAUSE_MS = 1_000;
/** A queued transaction waits at least this long for the function of the transaction ahead of it. */
const MIN_PATIENCE_MS = 50;

const CONFLICT = Symbol('conflict');

/**
 * Optimistic concurrency control: commits the writes of `run` if nothing that it read has changed,
 * and otherwise runs it again. `run` must therefore have no other side effects. After a conflict,
 * the transactions of one client queue, and those of different clients back off.
 */
export async function transactOptimistically<Result>(
  backend: Backend,
  encoding: Encoding<Bytes>,
  run: (draft: Draft) => Promise<Result> | Result,
  options: CallOptions,
): Promise<Result> {
  const { clock, random, end } = backend;
  const deadline = new TransactionDeadline(backend, options);
  const rest = remainderOf(backend, options);
  const queue = ConflictQueue.of(backend);
  let ticket: Ticket | undefined;

  const attempt = async (draft: Draft): Promise<Result | typeof CONFLICT> => {
    if (ticket !== undefined) ticket.runningSince = clock.monotonicNow();
    const result = await deadline.race(() => run(draft)).finally(() => draft.end());
    if (ticket !== undefined) ticket.runningSince = null;
    const transaction = draft.toCommit();
    if (transaction === null) return result;
    // A new transaction must queue too. If it committed now, the transaction at the head of the queue could conflict
    // again and again.
    if (ticket === undefined && queue.hasAny(draft.contested)) return CONFLICT;
    const isCommitted = await commit(transaction, draft.hasChecks, deadline).catch((error: unknown) => {
      // The lease id that was chosen for `ttlMs` is taken. The next attempt chooses another id.
      if (isSeaworthyError(error) && error.code === 'lease_exists') return false;
      throw error;
    });
    if (!isCommitted) return CONFLICT;
    await Promise.all(
      draft.replacedLeases.map((lease) => revokeIfEmpty(backend, lease, draft.writtenKeys, rest)),
    );
    return result;
  };

  try {
    for (;;) {
      const draft = new Draft(backend, encoding, deadline);
      const beganAt = clock.monotonicNow();
      const result = await attempt(draft).catch(conflictIfCompacted);
      if (result !== CONFLICT) return result;
      deadline.conflicts++;
      const attemptMs = Math.max(1, clock.monotonicNow() - beganAt);
      if (ticket === undefined || !queue.has(ticket)) ticket = queue.join(draft.contested);
      ticket.runningSince = null;
      if (queue.isFirst(ticket)) {
        const pauseMs = (longestPauseMs(attemptMs, deadline) * random.uint32()) / 2 ** 32;
        await sleepUnlessAborted(clock, pauseMs, deadline.signal, end);
      } else {
        const patienceMs = MIN_PATIENCE_MS + Math.min(2 * attemptMs, deadline.check() / 3);
        await queue.untilFirst(ticket, patienceMs, deadline);
      }
    }
  } finally {
    if (ticket !== undefined) queue.leave(ticket);
  }
}

/**
 * Exponential backoff in multiples of the duration of one attempt, because n contenders need the time of n attempts.
 * The pause shrinks as the deadline nears, which leaves time for more attempts.
 */
function longestPauseMs(attemptMs: number, { conflicts, leftMs }: TransactionDeadline): number {
  return Math.min(attemptMs * 2 ** conflicts, MAX_PAUSE_MS, Math.max(0, leftMs / 6));
}

/** Returns false if something that was read has changed. */
async function commit(
  transaction: Transaction,
  hasChecks: boolean,
  deadline: TransactionDeadline,
): Promise<boolean> {
  const answer = await deadline.send('transaction.commit', transaction);
  if (answer.succeeded && hasChecks && !onlyOutcome(answer, 'choose').succeeded)
    throw new SeaworthyError(
      'condition_failed',
      'a condition given to tx.check does not hold, so nothing was written',
    );
  return answer.succeeded;
}

/** The revision of the first read has been compacted; a new attempt starts at a current one. */
function conflictIfCompacted(error: unknown): typeof CONFLICT {
  if (isSeaworthyError(error) && error.code === 'compacted') return CONFLICT;
  throw error;
}
