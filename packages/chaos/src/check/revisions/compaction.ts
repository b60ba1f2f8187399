import { nameOf, type KeysOperation } from './operations.ts';
import type { KeysViolation } from './violation.ts';

/** What a server says to whoever asks for what it has forgotten. */
const BEGINS = /^compacted: .*history begins at (\d+)/;

/** Nothing is forgotten but what somebody asked to forget. `first`: the oldest revision that there was to read. */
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
    const { request, error = '', to, from } = operation;
    const [, output] = BEGINS.exec(error) ?? [];
    if (output === undefined) return [];
    const begins = Number(output);
    // Changes are told from behind the oldest revision that can be read.
    const isWatched = request.do === 'watch' || request.do === 'lock';
    const oldest = isWatched ? begins - 1 : begins;
    const revisions = asked.filter((compaction) => compaction.from < to).map(({ revision }) => revision);
    const most = Math.max(first, ...revisions);
    if (begins === 0 || oldest <= most) return [];
    const sentence = `${nameOf(operation)} was told that nothing before revision ${oldest} can be read, but nobody asked to forget more than what was before ${most}`;
    return [{ check: 'transactions', sentence, operations: [from] }];
  });
}
