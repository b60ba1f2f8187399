/** The maximum length of any text in the picture. */
const LONGEST = 400;

/** Shortens a long text by cutting out its middle. */
export function clip(text: string): string {
  if (text.length <= LONGEST) return text;
  const half = LONGEST / 2 - 2;
  return `${text.slice(0, half)}...${text.slice(-half)}`;
}

/** Assigns numbers to texts, in the order in which they are first seen. */
export class Words {
  readonly list: string[] = [];
  readonly #numbers = new Map<string, number>();

  number(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.list.length);
    return this.list.push(text) - 1;
  }
}
