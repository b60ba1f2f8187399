import type { KeyRange } from '@seaworthy/client/wire';
import type { Context } from 'hono';

import { rangeOf } from '../shared/key-range.ts';
import { HttpError } from './http-error.ts';

/** A query parameter as bytes, where `%FF` is one byte; undefined if it is absent. */
export function bytesInQuery({ req }: Context, name: string): Uint8Array | undefined {
  const part = partsOf(req.url).find((each) => nameOf(each) === name);
  if (part !== undefined) return keyFromPath(part.slice(name.length + 1).replaceAll('+', ' '));
  // The name of the parameter may itself be percent-encoded.
  const value = req.query(name);
  return value === undefined ? undefined : Buffer.from(value);
}

/** The range that a query names by `prefix`, `from` and `to`. */
export function rangeInQuery(context: Context): KeyRange {
  const [prefix, from, to] = ['prefix', 'from', 'to'].map((name) => bytesInQuery(context, name));
  return rangeOf({ prefix, from, to });
}

/** The path and query of the request, with some query parameters replaced. */
export function withQuery({ req }: Context, replaced: Readonly<Record<string, Uint8Array | number>>): string {
  const kept = partsOf(req.url).filter((part) => !Object.hasOwn(replaced, nameOf(part)));
  const added = Object.entries(replaced).map(
    ([name, value]) => `${name}=${typeof value === 'number' ? value : percentEncoded(value)}`,
  );
  return `${req.path}?${[...kept, ...added].join('&')}`;
}

function partsOf(url: string): readonly string[] {
  return new URL(url).search
    .slice(1)
    .split('&')
    .filter((part) => part !== '');
}

function nameOf(part: string): string {
  return part.split('=', 1)[0] ?? '';
}

function percentEncoded(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    .toString('latin1')
    .replaceAll(/[^\w.~/-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
}

const PERCENT = 0x25;

/** Decodes a key from a path segment, where `%FF` is one byte. Throws `invalid_request`. */
export function keyFromPath(segment: string): Uint8Array {
  const encoded = Buffer.from(segment, 'utf8');
  if (!encoded.includes(PERCENT)) return encoded;
  const key = Buffer.alloc(encoded.length);
  let length = 0;
  for (let at = 0; at < encoded.length; at++) {
    const byte = encoded[at] as number;
    if (byte !== PERCENT) {
      key[length++] = byte;
      continue;
    }
    const digits = encoded.toString('latin1', at + 1, at + 3);
    if (!/^[0-9A-Fa-f]{2}$/.test(digits))
      throw new HttpError(
        'invalid_request',
        `expected two hexadecimal digits after the percent sign in the key, found "${digits}"`,
      );
    key[length++] = Number.parseInt(digits, 16);
    at += 2;
  }
  return key.subarray(0, length);
}
