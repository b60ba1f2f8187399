import type { KeyRange } from '@seaworthy/client/wire';

import { keyToString } from '../bytes.ts';
import type { PermissionText } from './changes.ts';

/** A half-open key range; `to` is null if unbounded. Both strings have one character per byte. */
export interface Interval {
  readonly from: string;
  readonly to: string | null;
}

/** The key that directly follows a key is that key with this byte appended. */
const ZERO = Uint8Array.of(0);

export function intervalOf({ key, end }: KeyRange): Interval {
  const to = end === null ? Buffer.concat([key, ZERO]) : end;
  return { from: keyToString(key), to: to.length === 0 ? null : keyToString(to) };
}

export function byStart(a: Interval, b: Interval): number {
  return a.from < b.from ? -1 : a.from > b.from ? 1 : 0;
}

/**
 * What a role may do with a range of keys. The keys are kept only in the form in which rights are checked, and are
 * encoded in base64 whenever `key` or `end` is read.
 */
export class Permission implements Interval, PermissionText {
  readonly from: string;
  readonly to: string | null;
  readonly isSingleKey: boolean;
  readonly read: boolean;
  readonly write: boolean;

  constructor({ key, end, read, write }: PermissionText) {
    const { from, to } = intervalOf({ key: bytesOf(key), end: end === null ? null : bytesOf(end) });
    this.from = from;
    this.to = to;
    this.isSingleKey = end === null;
    this.read = read;
    this.write = write;
  }

  get key(): string {
    return base64Of(this.from);
  }

  get end(): string | null {
    return this.isSingleKey ? null : base64Of(this.to ?? '');
  }

  hasRangeOf({ from, to, isSingleKey }: Permission): boolean {
    return this.from === from && this.to === to && this.isSingleKey === isSingleKey;
  }

  toJSON(): PermissionText {
    return { key: this.key, end: this.end, read: this.read, write: this.write };
  }

  /** The length of the permission's JSON, computed without encoding the keys. */
  get jsonBytes(): number {
    const quoted = (bytes: string | null): number => 2 + 4 * Math.ceil((bytes?.length ?? 0) / 3);
    const keys = quoted(this.from) + (this.isSingleKey ? 'null'.length : quoted(this.to));
    return '{"key":,"end":,"read":,"write":}'.length + keys + `${this.read}${this.write}`.length;
  }
}

function bytesOf(base64: string): Buffer {
  return Buffer.from(base64, 'base64');
}

function base64Of(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('base64');
}
