import type { InvariantResult } from '../invariants/invariant-result.ts';
import { count } from '../report.ts';

const REASONS: Readonly<Record<NonNullable<InvariantResult['reason']>, string>> = {
  'no-reads': 'no read found anything',
  'multiple-writes':
    'a key has several values, but long-fork requires that each key is written only once; try --model rw-register',
};

/** Formats the result as lines of text for a terminal. The first line is printed after the verdict. */
export function describeInvariant({
  verdict,
  reason,
  model,
  reads,
  total,
  anomalies,
}: InvariantResult): string[] {
  const checked = `${count(reads, 'read')} checked for ${model === 'bank' ? `a total of ${total}` : 'long forks'}`;
  return [
    verdict === 'unknown' && reason !== undefined ? REASONS[reason] : checked,
    ...anomalies.flatMap(({ type, name, sentence, count: times }) => [
      '',
      `${name === type.replaceAll('-', ' ') ? type : `${type} (${name})`}, in ${count(times, 'read')}`,
      `  ${sentence}`,
      ...(type === 'negative-value' ? ['  If the test allows overdrafts, pass --negative-balances.'] : []),
    ]),
  ];
}
