/** Characters that a terminal might interpret, or that a reader cannot see. */
const INVISIBLE = /[\p{C}\p{Zl}\p{Zp}]/gu;

/** Formats bytes as one line that is safe to print: as JSON if they are JSON, and otherwise in hexadecimal. */
export function printable(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return JSON.stringify(JSON.parse(text)).replace(INVISIBLE, escaped);
  } catch {
    return Buffer.from(bytes).toString('hex');
  }
}

function escaped(character: string): string {
  // JSON writes a character above U+FFFF as two escapes.
  return character
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('');
}
