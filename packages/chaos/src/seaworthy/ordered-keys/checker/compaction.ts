import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import { nameOf, type KeysOperation } from './operations.ts';

/**
 * Checks that the store compacted no more than clients requested. `first`: the oldest revision at the start.
 */
export function checkCompaction(
  operations: readonly KeysOperation[],
  first: number,
): readonly KeysViolation[] {
  const asked = operations.flatMap(({ request, outcome, from }) => {
    if (request.do !== 'txn' || outcome === 'fail') return [];
    return (request.plan.then ?? []).flatMap((action) =>
      'compact' in action ? [{ revision: action.compact, from }] : [],
    );
  });
  return operations.flatMap((operation): readonly KeysViolation[] => {
    const { request, error = '', since: begins, to, from } = operation;
    // An error message begins with its code. Check that code too, because a client for another store may set `since`
    // merely to resume a watch.
    if (begins === undefined || !error.startsWith('compacted:')) return [];
    // The earliest revision at which a watch can start is the one after the oldest readable revision.
    const isWatched = request.do === 'watch' || request.do === 'lock';
    const oldest = isWatched ? begins - 1 : begins;
    const revisions = asked.filter((compaction) => compaction.from < to).map(({ revision }) => revision);
    const most = Math.max(first, ...revisions);
    if (begins === 0 || oldest <= most) return [];
    const sentence = `${nameOf(operation)} was told that nothing before revision ${oldest} can be read, but no client requested a compaction beyond revision ${most}`;
    return [{ check: 'transactions', sentence, operations: [from] }];
  });
}
