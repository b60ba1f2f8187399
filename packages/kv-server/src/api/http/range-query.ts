import { endOf, type KeyRange } from '@seaworthy/client/wire';
import type { Context } from 'hono';

import { refuseReversed } from '../shared/transaction-body.ts';
import { keyFromPath } from '../shared/values.ts';
import { HttpError } from './http-error.ts';

/** Which keys somebody means. All parts that are given count together. */
export interface RangeParts {
  readonly prefix?: Uint8Array | undefined;
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}

const NOTHING = new Uint8Array(0);

/** The keys from `from` on, and before `to`, that begin with `prefix`. Throws {@link HttpError} if `from` comes after `to`. */
export function rangeOf({ prefix = NOTHING, from = NOTHING, to = NOTHING }: RangeParts): KeyRange {
  refuseReversed({ key: from, end: to });
  const end = endOf(prefix);
  const isNearer = to.length > 0 && (end.length === 0 || Buffer.compare(to, end) < 0);
  return { key: Buffer.compare(from, prefix) > 0 ? from : prefix, end: isNearer ? to : end };
}

/** The bytes that a parameter of the query stands for, where `%FF` is one of them; undefined if it is not there. */
export function bytesInQuery({ req }: Context, name: string): Uint8Array | undefined {
  const part = partsOf(req.url).find((each) => nameOf(each) === name);
  if (part !== undefined) return keyFromPath(part.slice(name.length + 1).replaceAll('+', ' '));
  // Its name may be written in another way.
  const value = req.query(name);
  return value === undefined ? undefined : Buffer.from(value);
}

/** The range that a query names by `prefix`, `from` and `to`. */
export function rangeInQuery(context: Context): KeyRange {
  const [prefix, from, to] = ['prefix', 'from', 'to'].map((name) => bytesInQuery(context, name));
  return rangeOf({ prefix, from, to });
}

/** The path and query of the same request with other parameters. */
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

/** Says that only one of two ways to name keys may be used. */
export function refuseBoth(key: unknown, ...others: readonly unknown[]): void {
  if (key !== undefined && others.some((other) => other !== undefined))
    throw new HttpError('invalid_request', 'give either `key`, or `prefix`, `from` and `to`');
}
