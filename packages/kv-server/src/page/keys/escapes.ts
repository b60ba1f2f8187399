import { decode, encode, hexOf, STRAY_BYTE, type Bytes } from './bytes.ts';

/**
 * Characters that have no glyph, look like a space, or change the reading direction. An emoji may keep its
 * variation selector.
 */
const UNSEEN = String.raw`(?! |(?<=\p{Emoji})(?<![#*0-9])\ufe0f)[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]`;
/**
 * The characters to escape. Line feeds and tabs are visible in a value, so they are not escaped there. Spaces at
 * the ends of a name are invisible, so they are escaped.
 */
const ESCAPED = {
  value: new RegExp(String.raw`((?:(?![\n\t])${UNSEEN}){1,256})`, 'gu'),
  name: new RegExp(`((?:${UNSEEN}|^ | $){1,256})`, 'gu'),
} as const;
export type Kind = keyof typeof ESCAPED;

const LETTERS: Readonly<Record<string, string>> = { '\n': 'n', '\r': 'r', '\t': 't' };
const CHARACTERS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f' };
const PARTS = /([^\\]+)|\\x([\da-fA-F]{2})|((?:\\u[\da-fA-F]{4})+)|\\([nrtbf\\"/])|\\[^]?/gu;

function escapeOf(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  if (character in LETTERS) return `\\${LETTERS[character]}`;
  if (code < 0x80) return `\\x${hexOf(code)}`;
  if (code >= STRAY_BYTE && code <= STRAY_BYTE + 0xff) return `\\x${hexOf(code - STRAY_BYTE)}`;
  return character.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * Splits bytes into alternating pieces. The pieces at even positions are plain text, and the pieces at odd positions
 * are escapes for invisible characters.
 */
export function spell(bytes: Bytes, kind: Kind): readonly string[] {
  return decode(bytes)
    .split(ESCAPED[kind])
    .map((piece, at) => (at % 2 === 0 ? piece : Array.from(piece, escapeOf).join('')));
}

/** Converts any bytes to visible text, which {@link unescaped} converts back to the same bytes. */
export function escaped(bytes: Bytes, kind: Kind): string {
  return spell(bytes.replaceAll('\\', '\\\\'), kind).join('');
}

/** Reads the escapes of JSON, and `\xff` for a byte. Throws an error with a message for the user. */
export function unescaped(text: string): Bytes {
  return text.replace(PARTS, (found, plain?: string, byte?: string, units?: string, letter?: string) => {
    if (plain !== undefined) return encode(plain);
    if (byte !== undefined) return String.fromCharCode(Number.parseInt(byte, 16));
    if (units !== undefined) return encode(JSON.parse(`"${units}"`) as string);
    if (letter !== undefined) return CHARACTERS[letter] ?? letter;
    throw new Error(`${found} is not an escape. Write \\\\ for a backslash, and \\xff for a byte.`);
  });
}

export function quoted(bytes: Bytes): string {
  return `"${escaped(bytes, 'name').replaceAll('"', '\\"')}"`;
}

/** Formats a key for an input field or a sentence. The key is put in quotation marks only if it needs escapes. */
export function keyText(key: Bytes): string {
  const [plain = '', ...others] = spell(key, 'name');
  return others.length === 0 && !plain.startsWith('"') ? plain : quoted(key);
}

/**
 * Parses a key in the format that {@link keyText} writes. Throws an error with a message for the user if the text is
 * invalid.
 */
export function readKeyText(text: string): Bytes {
  if (!text.startsWith('"')) return encode(text);
  if (text.length < 2 || !text.endsWith('"')) throw new Error('The closing quotation mark is missing.');
  return unescaped(text.slice(1, -1));
}
