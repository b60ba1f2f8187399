import { decode, hexOf, isUtf8, type Bytes } from './bytes.ts';

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^ \t\r\n"{}[\],:]+/g;
/** The maximum depth of indentation. It keeps the size of the result proportional to the size of the value. */
const MAX_INDENT = 16;

/**
 * Indents a JSON value, or returns null if the value is not JSON. Only the white space between tokens changes. Parsing
 * and serializing the value would round numbers, rewrite escapes, and drop or reorder members.
 */
export function indentedJson(value: Bytes): Bytes | null {
  if (!isUtf8(value)) return null;
  try {
    JSON.parse(decode(value));
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  const indent = (token: string): string => {
    if (token === '{' || token === '[') depth++;
    else if (token === '}' || token === ']') depth--;
    if (token === '{' || token === '[' || token === ',') return token + newLine();
    if (token === '}' || token === ']') return newLine() + token;
    return token === ':' ? ': ' : token.replace(/^([{[])\s+/, '$1');
  };
  return (value.match(JSON_TOKEN) ?? []).map(indent).join('');
}

/**
 * A hex dump. Each line has an offset, `width` bytes in hexadecimal, and the same bytes as ASCII, with dots for
 * unprintable bytes.
 */
export function hexDump(value: Bytes, width: number): string {
  const lines: string[] = [];
  for (let at = 0; at < value.length; at += width) {
    const row = value.slice(at, at + width);
    const digits = Array.from(row, (byte) => hexOf(byte.charCodeAt(0))).join(' ');
    lines.push(
      `${at.toString(16).padStart(6, '0')}  ${digits.padEnd(width * 3)} ${row.replace(/[^ -~]/g, '.')}`,
    );
  }
  return lines.join('\n');
}

/**
 * Describes the properties of a value that are not visible in its text: its encoding, its kind of line ends, and how it
 * ends.
 */
export function describeValue(value: Bytes): string {
  if (value === '') return 'Empty';
  if (!isUtf8(value)) return 'Not UTF-8';
  const ends = Object.entries({ LF: /(?<!\r)\n/, CRLF: /\r\n/, CR: /\r(?!\n)/ })
    .filter(([, pattern]) => pattern.test(value))
    .map(([name]) => name);
  const facts = [value.startsWith('\xef\xbb\xbf') ? 'UTF-8 with a byte order mark' : 'UTF-8 text'];
  if (ends.length > 0) facts.push(`${ends.join(' and ')} line ends`);
  if (/[\r\n]$/.test(value)) facts.push('ends with a line end');
  else if (/[ \t]$/.test(value)) facts.push('ends with white space');
  return facts.join(', ');
}
