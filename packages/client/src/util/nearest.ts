/** The candidate that is most similar to a misspelt or unknown word; undefined only if there are no candidates. */
export function nearest(word: string, candidates: readonly string[]): string | undefined {
  const given = word.toLowerCase();
  const score = (candidate: string): number => {
    const other = candidate.toLowerCase();
    // A common prefix weighs more than the edits that follow it, so that `ttl` matches `ttlMs`.
    let common = 0;
    while (common < given.length && given[common] === other[common]) common++;
    return editDistance(given, other) / Math.max(given.length, other.length, 1) - common / 10;
  };
  return candidates.toSorted((a, b) => score(a) - score(b))[0];
}

/** The known word that was probably meant by a mistyped or abbreviated `word`; undefined if none is close. */
export function suggestionFor(word: string, known: readonly string[]): string | undefined {
  const given = word.toLowerCase();
  const maxEdits = given.length <= 3 ? 1 : 2;
  const letters = (text: string): string => [...text].sort().join('');
  const isClose = (each: string): boolean =>
    editDistance(given, each) <= maxEdits ||
    letters(given) === letters(each) ||
    (given.length > 2 && each.startsWith(given));
  return nearest(
    word,
    known.filter((each) => isClose(each.toLowerCase())),
  );
}

/** Levenshtein distance. */
export function editDistance(a: string, b: string): number {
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
