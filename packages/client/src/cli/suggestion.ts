import { editDistance, nearest } from '../util/nearest.ts';

/** The known word that was probably meant by a mistyped or abbreviated `word`; undefined if none is close. */
export function suggestionFor(word: string, known: readonly string[]): string | undefined {
  const given = word.toLowerCase();
  const maxEdits = given.length <= 3 ? 1 : 2;
  const letters = (text: string): string => [...text].sort().join('');
  const isClose = (each: string): boolean =>
    editDistance(given, each) <= maxEdits ||
    letters(given) === letters(each) ||
    (given.length > 2 && each.startsWith(given));
  return nearest(word, known.filter(isClose));
}
