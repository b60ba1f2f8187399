import type { Answer } from '../wire/index.ts';
import { plainItem } from './plain-item.ts';

/** A key's value and its revisions. */
export interface StoredValue {
  readonly value: Uint8Array;
  /** The value read as UTF-8; bytes that are not valid UTF-8 become U+FFFD. */
  readonly text: string;
  /** The store's revision when this was read. */
  readonly revision: number;
  /** The store's revision when the key was created. */
  readonly createRevision: number;
  /** The store's revision at the last change of the key. */
  readonly modRevision: number;
  /** The number of changes since the key was created, from 1. */
  readonly version: number;
}

/** The result of a read: plain data, which can be logged, spread, cloned and compared. */
export interface ReadValue extends StoredValue {
  /** The key decoded as UTF-8, without the prefix of its scope. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The lease that the key is attached to; 0 for none. Missing after a `cas` by value, and from older servers. */
  readonly lease?: number;
  /** Parses the value as JSON. With a schema, such as one of zod, returns the schema's result. */
  json<Value = unknown>(schema?: Schema<Value>): Value;
}

/** Validates and types a parsed value. */
export interface Schema<Value> {
  parse(value: unknown): Value;
}

/** A write that was carried out. */
export interface WriteResult {
  /** The store's revision of this change. */
  readonly revision: number;
}

export interface DeleteResult {
  /** Whether the key was there. */
  readonly existed: boolean;
  /** The store's revision: of this change, or, if there was nothing to delete, at that time. */
  readonly revision: number;
}

export interface CasResult {
  /** Whether the key was as expected, and the new value is in place. */
  readonly succeeded: boolean;
  /** The store's revision: of this change, or of the state that did not match. */
  readonly revision: number;
  /** If it did not match: the key as it is, null where it does not exist. Otherwise null. */
  readonly current: ReadValue | null;
}

export function toWriteResult({ revision }: Answer): WriteResult {
  return { revision };
}

export function toDeleteResult({ succeeded, revision }: Answer): DeleteResult {
  return { existed: succeeded, revision };
}

/** Makes the result of a `get` of `key`. `text` is the key if the caller gave a string, of which `key` is a new encoding. */
export function foundValueOf(key: Uint8Array, text?: string): (answer: Answer) => ReadValue | null {
  // The caller's own bytes are copied, because it may reuse its buffer before the answer comes.
  const keyBytes = text === undefined ? new Uint8Array(key) : key;
  return ({ current, revision, session }) => {
    if (current === null) return null;
    if (session === 0) return plainItem(keyBytes, current, revision, text);
    const { value, createRevision, modRevision, version } = current;
    return plainItem(
      keyBytes,
      { value, createRevision, modRevision, version, lease: session - 1 },
      revision,
      text,
    );
  };
}

/** Makes the result of a `cas` of `key`. */
export function casResultOf(key: Uint8Array): (answer: Answer) => CasResult {
  const toFound = foundValueOf(key);
  return (answer) => ({ succeeded: answer.succeeded, revision: answer.revision, current: toFound(answer) });
}
