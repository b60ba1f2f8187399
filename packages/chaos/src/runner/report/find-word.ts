const WORD_CHARACTER = /\w/;
const DIGIT = /\d/;

/**
 * The next position at which `word` occurs in `text` as a whole word, or -1. So `k1` is not found in `k12`, nor `5` in
 * `1.5`.
 */
export function findWord(text: string, word: string, from = 0): number {
  if (word === '') return -1;
  const continues = (edge: number, way: 1 | -1): boolean => {
    const [own = '', next = '', beyond = ''] = [text[edge], text[edge + way], text[edge + 2 * way]];
    if (next === '.') return DIGIT.test(own) && DIGIT.test(beyond);
    return WORD_CHARACTER.test(own) && WORD_CHARACTER.test(next);
  };
  let at = text.indexOf(word, from);
  while (at >= 0 && (continues(at, -1) || continues(at + word.length - 1, 1)))
    at = text.indexOf(word, at + 1);
  return at;
}
