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
  /**
   * The lease that the key is attached to; 0 for none. The field is missing in the result of a `cas` by value.
   */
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
  /** Whether the key existed. */
  readonly existed: boolean;
  /** The revision of this change or, if there was nothing to delete, the store's revision at that time. */
  readonly revision: number;
}

export interface CasResult {
  /** Whether the key was as expected, and the new value is in place. */
  readonly succeeded: boolean;
  /** The revision of this change or, if the key did not match, the store's revision at that time. */
  readonly revision: number;
  /** If the key did not match, its current state, or null if it does not exist. Always null after a match. */
  readonly current: ReadValue | null;
}

export function toWriteResult({ revision }: Answer): WriteResult {
  return { revision };
}

export function toDeleteResult({ succeeded, revision }: Answer): DeleteResult {
  return { existed: succeeded, revision };
}

/**
 * Returns a function that builds the result of a `get` of `key`. If the caller passed the key as a string, `text` is
 * that string, and `key` is a freshly encoded buffer.
 */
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
