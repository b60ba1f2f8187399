import type { Json } from '../../runner/history/operation.ts';

/**
 * The first placeholder. It is larger than any count or index in a checker's sentence, so the two cannot be confused.
 */
const FIRST = 8e15;

/**
 * Replaces values that are not numbers with placeholder numbers. The runner's checkers require elements to be numbers,
 * but other tools also use strings and vectors.
 */
export class StandIns {
  readonly #numbers = new Map<string, number>();
  readonly #texts: string[] = [];

  /** A new number, which {@link restore} turns into the text. */
  add(text: string): number {
    return FIRST + this.#texts.push(text) - 1;
  }

  /** The same number for equal elements. */
  numberOf(element: Json): number {
    if (typeof element === 'number' && Math.abs(element) < FIRST) return element;
    const text = JSON.stringify(element);
    const number = this.#numbers.get(text) ?? this.add(text);
    this.#numbers.set(text, number);
    return number;
  }

  /** Puts the values back into a checker's sentence. */
  restore(sentence: string): string {
    return sentence.replace(/\b8\d{15}\b/g, (digits) => this.#texts[Number(digits) - FIRST] ?? digits);
  }
}
