import { printable } from '../errors.ts';

/** The known name that is most similar to a misspelt or invented name. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  const given = name.toLowerCase();
  const score = (candidate: string): number => {
    const other = candidate.toLowerCase();
    // A common prefix counts for more than the edits after it, so that `timeLimit` matches `timeLimitSeconds`.
    let common = 0;
    while (common < given.length && given[common] === other[common]) common++;
    return editDistance(given, other) / Math.max(given.length, other.length, 1) - common / 10;
  };
  return known.toSorted((a, b) => score(a) - score(b))[0];
}

/** Says that a name is unknown, and which of the known ones is nearest. */
export function describeUnknown(what: string, name: string, known: readonly string[]): string {
  const nearest = nearestName(name, known);
  return `unknown ${what} ${JSON.stringify(name)} (the nearest known one is ${JSON.stringify(nearest)})`;
}

/** Prints a warning on standard error, whether or not the run has an output; `process.on('warning')` receives it. */
export function warn(text: string): void {
  process.emitWarning(printable(text), 'ChaosWarning');
}

/**
 * Warns about each option in `given` that is not in `known`. The type of `known` makes the compiler check that it lists
 * every option.
 */
export function warnOfUnknownOptions<Options extends object>(
  where: string,
  given: Options,
  known: Readonly<Record<keyof Options, true>>,
): void {
  // The fields of a class instance are its state, not options.
  if (![Object.prototype, null].includes(Object.getPrototypeOf(given) as object | null)) return;
  const names = Object.keys(known);
  for (const name of Object.keys(given))
    if (!names.includes(name)) warn(`${where} ignores the ${describeUnknown('option', name, names)}`);
}

/** Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (row[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
