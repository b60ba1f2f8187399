import { visible } from './format.ts';

type Fact = readonly [name: string, text: string];

/** The content of a tooltip: a heading and named facts. */
export interface Description {
  readonly heading: string;
  /** A class for the coloured mark beside the heading. */
  readonly mark: string;
  readonly facts: readonly Fact[];
}

/** Drops the facts that have no value, and escapes invisible characters in the rest. */
export function factsOf(pairs: readonly (readonly [name: string, text: string | undefined])[]): Fact[] {
  return pairs.flatMap(([name, text]): Fact[] =>
    text === undefined || text === '' ? [] : [[name, visible(text)]],
  );
}

/** The description as one line, for screen readers. */
export function spoken({ heading, facts }: Description): string {
  return [heading, ...facts.map(([name, text]) => `${name} ${text}`)].join(', ');
}
