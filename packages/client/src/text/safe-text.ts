/**
 * Characters that could control a terminal, break a line, or change how the surrounding text reads.
 */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
const UNSAFE_IN_TEXT = /[^\P{Cc}\n\t]|[\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Text in quotation marks, with escapes as in JSON. */
export function quoted(text: string): string {
  return toJson(text);
}

/** Formats a value as one line of JSON that is safe to print. The added escapes do not change what a parser reads. */
export function toJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(UNSAFE, escapeOf);
}

/** Escapes text so that it is safe to print. Line breaks and tabs are kept. */
export function printable(text: string): string {
  return text.replaceAll(UNSAFE_IN_TEXT, escapeOf);
}

export function isPrintable(bytes: Uint8Array): boolean {
  const text = decode(bytes);
  return text !== undefined && text.search(UNSAFE_IN_TEXT) < 0;
}

/** Formats bytes for a line of output: unchanged if that is unambiguous, otherwise quoted. */
export function inLine(bytes: Uint8Array): string {
  const text = decode(bytes);
  if (text !== undefined && text.search(UNSAFE) < 0 && !text.startsWith('"')) return text;
  return quoted(text ?? new TextDecoder().decode(bytes));
}

/** Bytes for JSON: as text under `name` or, if they are not UTF-8, under `nameBase64`. */
export function describeBytes(name: string, bytes: Uint8Array): object {
  const text = decode(bytes);
  return text === undefined ? { [`${name}Base64`]: Buffer.from(bytes).toString('base64') } : { [name]: text };
}

/** Decodes UTF-8; undefined if the bytes are invalid. */
export function decode(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function escapeOf(character: string): string {
  const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at));
  return units.map((unit) => `\\u${unit.toString(16).padStart(4, '0')}`).join('');
}
