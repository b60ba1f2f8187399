/**
 * The width of a character in em. The estimate is large enough even for wide bold fonts, so that a layout needs no
 * browser to measure text.
 */
function emOf(character: string): number {
  if (/[ .,:'fijlt-]/.test(character)) return 0.46;
  if (/[mwMW]/.test(character)) return 1.1;
  if (/[a-z\d?_]/.test(character)) return 0.72;
  return /[A-Z+]/.test(character) ? 0.86 : 1.1;
}

/** An upper estimate of a text's width in pixels. */
export function textWidth(text: string, fontSize: number): number {
  return fontSize * [...text].reduce((sum, character) => sum + emOf(character), 0);
}

/** Shortens a text in its middle, as the names of nodes often differ only at their ends. */
export function shorten(text: string, fontSize: number, width: number): string {
  if (textWidth(text, fontSize) <= width) return text;
  const characters = [...text];
  const half = (width / fontSize - emOf('…')) / 2;
  const fitting = (part: readonly string[]): number => {
    let used = 0;
    return part.findIndex((character) => (used += emOf(character)) > half);
  };
  const tail = characters.length - fitting(characters.toReversed());
  return [...characters.slice(0, fitting(characters)), '…', ...characters.slice(tail)].join('');
}
