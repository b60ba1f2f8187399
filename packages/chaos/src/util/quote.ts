const QUOTED_CHARACTERS = 200;

/** Quotes a program's output for use in a message. The output is shortened, and its control characters are replaced. */
export function quote(text: string): string {
  const shown = text.slice(0, QUOTED_CHARACTERS).replace(/\p{Cc}/gu, '\uFFFD');
  return `\`${shown}${text.length > QUOTED_CHARACTERS ? '…' : ''}\``;
}
