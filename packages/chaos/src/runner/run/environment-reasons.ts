import type { Caveat, Environment } from '../environment/environment.ts';
import type { Reason } from '../history/reason.ts';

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
