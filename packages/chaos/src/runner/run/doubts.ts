import type { Caveat, Environment } from '../environment/environment.ts';
import type { Reason } from '../history/reason.ts';

/** Why the environment may have changed the system, or caused a violation. */
export function doubtsAbout({ caveats = [], doubts = [] }: Environment): Reason[] {
  const casting = (...kinds: Caveat['doubts'][]): string[] =>
    caveats.filter((caveat) => kinds.includes(caveat.doubts)).map(({ text }) => text);
  return [
    ...casting('any verdict').map((message): Reason => ({ code: 'altered_system', message })),
    ...[...doubts, ...casting('a violation', 'any verdict')].map((doubt): Reason => ({
      code: 'doubtful_start',
      message: `a violation may be due to the set-up: ${doubt}`,
    })),
  ];
}
