import { decode, encode, isUtf8, type Bytes } from './bytes.ts';
import { escaped, unescaped } from './escapes.ts';

export type Notation = 'lf' | 'crlf' | 'escaped';

/**
 * A value in the editor. A `textarea` turns every CR and CRLF into LF, so the text never contains a CR. `notation`
 * determines how the text is converted to bytes.
 */
export interface Draft {
  readonly text: string;
  readonly notation: Notation;
  /**
   * Whether the value begins with a byte order mark. The mark is kept out of the plain text, because the user could
   * move or delete it there without noticing.
   */
  readonly hasBom: boolean;
}

const BOM = '\xef\xbb\xbf';
// eslint-disable-next-line no-control-regex -- control characters are what it looks for
const CONTROL = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/;

/** The plain notation that represents a value exactly, or else `escaped`. */
export function notationOf(value: Bytes): Notation {
  if (CONTROL.test(value) || !isUtf8(value)) return 'escaped';
  if (!value.includes('\r')) return 'lf';
  return /\r(?!\n)|(?<!\r)\n/.test(value) ? 'escaped' : 'crlf';
}

export function draftOf(value: Bytes, notation: Notation = notationOf(value)): Draft {
  if (notation === 'escaped') return { text: escaped(value, 'value'), notation, hasBom: false };
  const hasBom = value.startsWith(BOM);
  return { text: decode(value.slice(hasBom ? BOM.length : 0)).replaceAll('\r\n', '\n'), notation, hasBom };
}

/** The bytes that a draft stands for. Throws an error with a message for the user. */
export function valueOf({ text, notation, hasBom }: Draft): Bytes {
  if (notation === 'escaped') return unescaped(text);
  return (hasBom ? BOM : '') + encode(notation === 'crlf' ? text.replaceAll('\n', '\r\n') : text);
}

/**
 * Converts a draft to another notation. Choosing `lf` or `crlf` also converts the line ends. Throws if plain text
 * cannot represent the value.
 */
export function converted(draft: Draft, notation: Notation): Draft {
  const value = valueOf(draft);
  if (notation !== 'escaped' && notationOf(value.replaceAll('\r\n', '\n')) !== 'lf')
    throw new Error('Plain text cannot hold this value: it has control characters or is not UTF-8.');
  return draftOf(value, notation);
}
