import type { Caveat, Environment } from '../environment/environment.ts';
import type { Assumption } from '../history/assumption.ts';
import type { Reason } from '../history/reason.ts';
import { remedyOfAid } from './aid-errors.ts';

/** One open question for each aid that the environment has turned off, because a node did not start with it. */
export function environmentAssumptions(
  { caveats = [] }: Environment,
  hasDefaultFaults: boolean,
): Assumption[] {
  return caveats.flatMap(({ text, without }): Assumption[] =>
    without
      ? [{ code: 'without_aid', message: `${text}.`, remedy: remedyOfAid(without, hasDefaultFaults) }]
      : [],
  );
}

/** The reasons for UNKNOWN that the environment gives: it may have changed the system, or caused a violation. */
export function environmentReasons({ caveats = [], doubts = [] }: Environment): Reason[] {
  const affecting = (...kinds: Caveat['doubts'][]): string[] =>
    caveats.filter((caveat) => kinds.includes(caveat.doubts)).map(({ text }) => text);
  return [
    ...affecting('any verdict').map((message): Reason => ({ code: 'altered_system', message })),
    ...[...doubts, ...affecting('a violation', 'any verdict')].map((text): Reason => ({
      code: 'doubtful_start',
      message: `a violation may be due to the set-up: ${text}`,
    })),
  ];
}
