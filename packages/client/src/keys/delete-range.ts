import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { encodeTransaction, type Action, type Answer, type KeyRange } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { WriteResult } from './single-results.ts';
import { onlyOutcome } from './transaction-results.ts';

export interface DeleteRangeResult extends WriteResult {
  readonly deleted: number;
}

/** The batch size for a range that is too large for one transaction. */
const DELETED_AT_ONCE = 5_000;

/** Deletes a range, at a single revision if the range is small enough for the store to do so. */
export async function deleteRange(
  backend: Backend,
  range: KeyRange,
  options: CallOptions,
): Promise<DeleteRangeResult> {
  try {
    return toResult(await backend.transact(bodyOf({ do: 'delete', range, previous: false }), options));
  } catch (error) {
    if (!isSeaworthyError(error) || error.code !== 'transaction_too_large') throw error;
  }
  let deleted = 0;
  try {
    for (let rest = range; ;) {
      const page = { do: 'get', range: rest, limit: DELETED_AT_ONCE, revision: 0, reverse: false } as const;
      // A page is limited by its size in bytes too, so long keys give smaller batches.
      const found = await backend.query(bodyOf({ ...page, want: 'keys' }), options);
      const { next } = onlyOutcome(found, 'get');
      const part = next === null ? rest : { key: rest.key, end: next };
      const done = toResult(
        await backend.transact(bodyOf({ do: 'delete', range: part, previous: false }), options),
      );
      deleted += done.deleted;
      if (next === null) return { deleted, revision: done.revision };
      rest = { key: next, end: rest.end };
    }
  } catch (error) {
    if (deleted === 0 || !isSeaworthyError(error)) throw error;
    // The failed batch changed nothing, but earlier ones did, so the outcome must not be `none`.
    const message = `${error.message}; ${deleted} keys of the range were deleted before that`;
    throw new SeaworthyError(error.code, message, { cause: error, outcome: 'unknown' });
  }
}

function toResult(answer: Answer): DeleteRangeResult {
  return { deleted: onlyOutcome(answer, 'delete').deleted, revision: answer.revision };
}

function bodyOf(action: Action): Uint8Array {
  return encodeTransaction({ if: [], then: [action], else: [] });
}
