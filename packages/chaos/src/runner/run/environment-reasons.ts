import type { Aid, Caveat, Environment } from '../environment/environment.ts';
import type { Assumption } from '../history/assumption.ts';
import type { Reason } from '../history/reason.ts';

/**
 * The assumption that the system failed only because of these aids. Each aid has the same name as the group of faults
 * that need it.
 */
export function assumptionOfAids(aids: readonly Aid[], message: string): Assumption {
  const except = aids.map((aid) => `'${aid}'`).join(', ');
  const remedy = `Leave those faults out with \`nemesis: nemesis({ except: [${except}] })\`, or give the test an explicit list of faults.`;
  return { code: 'without_aid', message, remedy };
}

export function environmentAssumptions({ caveats = [] }: Environment): Assumption[] {
  return caveats.flatMap(({ text, without }) => (without ? assumptionOfAids([without], `${text}.`) : []));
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
