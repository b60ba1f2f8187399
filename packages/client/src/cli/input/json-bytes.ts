import { UsageError } from '../io.ts';
import { toJson } from '../../text/safe-text.ts';

/** How a JSON string encodes bytes, as in the HTTP API. */
export type JsonEncoding = 'utf8' | 'base64';

/** Validates the field `encoding` or `keyEncoding`; `where` names it in the error. */
export function jsonEncodingOf(value: unknown, where: string): JsonEncoding {
  if (value === undefined || value === null) return 'utf8';
  if (value === 'base64') return value;
  if (typeof value === 'string' && /^utf-?8$/i.test(value)) return 'utf8';
  throw new UsageError(`${where} is ${toJson(value)}; expected "utf8" or "base64"`);
}

/** The bytes of a string. Base64 may be wrapped, unpadded or URL-safe. `where` names the string in the error. */
export function bytesOf(text: string, encoding: JsonEncoding, where: string): Buffer {
  if (encoding === 'utf8') return Buffer.from(text);
  const standard = text.replace(/\s/g, '').replaceAll('-', '+').replaceAll('_', '/');
  const bytes = Buffer.from(standard, 'base64');
  // Node silently skips characters that it cannot decode, so encode the bytes again and compare.
  const again = bytes.toString('base64');
  if (again === standard || again.replace(/=+$/, '') === standard) return bytes;
  throw new UsageError(`${where} is not base64`);
}
