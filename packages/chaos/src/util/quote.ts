const QUOTED_CHARACTERS = 200;

/** A program's output in a message: short, and without control characters. */
export function quote(text: string): string {
  const shown = text.slice(0, QUOTED_CHARACTERS).replace(/\p{Cc}/gu, '\uFFFD');
  return `\`${shown}${text.length > QUOTED_CHARACTERS ? '…' : ''}\``;
}
