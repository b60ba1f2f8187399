import { isCheckedApart, type HistoryEvent } from '../../history/event.ts';
import type { GuardedCheck } from '../../verdict/guarded-check.ts';

/** What the checkers of a workload say of a history while the nodes still run. */
export interface CheckerAnswer {
  /** The number of violations. `sentences` may describe only the first of them. */
  readonly count: number;
  readonly sentences: readonly string[];
}

/** Finishes the checks after `events`, which end with the final operations. A checker that fails is ignored. */
export async function askCheckers(
  checks: readonly GuardedCheck[],
  events: readonly HistoryEvent[],
): Promise<CheckerAnswer> {
  const { index = 0, time = 0 } = events.at(-1) ?? {};
  // A history that ends in the phase of the final reads would count as interrupted.
  const value = { kind: 'phase', phase: 'last look', description: 'last look' } as const;
  const end = { index: index + 1, time, process: 'nemesis', type: 'info', f: 'note', value } as const;
  const answer = { count: 0, sentences: [] as string[] };
  for (const check of checks) {
    try {
      check.observe([...events.filter((event) => !isCheckedApart(event)), end]);
      const { verdict, counts, violations } = await check.finish();
      if (verdict === 'invalid') answer.count += Math.max(1, counts?.['violations'] ?? violations.length);
      answer.sentences.push(...violations.map(({ sentence }) => sentence));
    } catch {
      // The run reports the checker's failure at its end. If another checker objects, the system must still get its
      // time to settle.
    }
  }
  return answer;
}
