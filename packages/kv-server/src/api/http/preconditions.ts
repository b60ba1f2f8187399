import type { Comparison, Transaction } from '@seaworthy/client/wire';

import type { Done } from '../shared/store-calls.ts';
import { HttpError } from './http-error.ts';

/** The entity tags of a precondition: `*` for any existing key, or a list of modification revisions. */
type Tags = '*' | readonly number[];

/** The preconditions of a request (RFC 9110 §13.1); null for an absent header. */
export interface Preconditions {
  readonly 'if-match': Tags | null;
  readonly 'if-none-match': Tags | null;
}

/** In evaluation order (RFC 9110 §13.2.2). */
const NAMES = ['if-match', 'if-none-match'] as const;
const TAG = /(W\/)?"([^"]*)"/g;
const REVISION = /^[1-9]\d{0,15}$/;

/** The `ETag` of a key is the revision of its last change. */
export function tagOf(modRevision: number): string {
  return `"${modRevision}"`;
}

/**
 * Parses the preconditions of a request. A precondition of a write is never ignored, because a client could otherwise
 * take a lock that is already held. Throws {@link HttpError} for a precondition that is not supported.
 */
export function preconditionsOf(
  header: (name: string) => string | undefined,
  isWrite: boolean,
): Preconditions | null {
  const [match, noneMatch] = NAMES.map((name) => header(name));
  // If-Unmodified-Since is ignored if If-Match is present (RFC 9110 §13.1.4). It is also ignored on reads, because keys
  // have no dates.
  if (isWrite && match === undefined && header('if-unmodified-since') !== undefined)
    throw new HttpError(
      'unsupported_condition',
      'If-Unmodified-Since is not supported: keys have no dates; use If-Match with the ETag of the key',
    );
  if (match === undefined && noneMatch === undefined) return null;
  return {
    'if-match': match === undefined ? null : readTags('If-Match', match, false),
    'if-none-match': noneMatch === undefined ? null : readTags('If-None-Match', noneMatch, true),
  };
}

function readTags(name: string, text: string, takesWeak: boolean): Tags {
  if (text.trim() === '*') return '*';
  const rest = text.replaceAll(TAG, '').replaceAll(/[\s,]+/g, '');
  if (rest !== '')
    throw new HttpError(
      'invalid_request',
      `${name}: expected * or quoted ETags, found ${JSON.stringify(rest)}`,
    );
  const revisions = [...text.matchAll(TAG)]
    // A tag that is not a revision cannot match any key.
    .filter(([, weak, tag = '']) => REVISION.test(tag) && (weak === undefined || takesWeak))
    .map(([, , tag]) => Number(tag));
  return [...new Set(revisions)].filter(Number.isSafeInteger);
}

/** The status that the preconditions produce for a read of an existing key, or null if the read should proceed. */
export function statusOfRead(conditions: Preconditions | null, modRevision: number): 304 | 412 | null {
  if (conditions === null) return null;
  const isNamed = (tags: Tags): boolean => tags === '*' || tags.includes(modRevision);
  const { 'if-match': match, 'if-none-match': noneMatch } = conditions;
  if (match !== null && !isNamed(match)) return 412;
  return noneMatch !== null && isNamed(noneMatch) ? 304 : null;
}

/** Wraps a transaction so that it runs only if the preconditions hold for `key`. */
export function guarded(
  key: Uint8Array,
  conditions: Preconditions | null,
  transaction: Transaction,
): Transaction {
  let whole = transaction;
  for (const name of NAMES.toReversed()) {
    const tags = conditions?.[name] ?? null;
    if (tags === null) continue;
    const go = [{ do: 'choose', ...whole }] as const;
    const isMatch = name === 'if-match';
    whole = { if: noneOf(key, tags), then: isMatch ? [] : go, else: isMatch ? go : [] };
  }
  return whole;
}

/** Comparisons that all hold if the key matches none of the tags. */
function noneOf(key: Uint8Array, tags: Tags): readonly Comparison[] {
  const range = { key, end: null };
  if (tags === '*') return [{ range, aspect: 'version', relation: 'equal', operand: 0 }];
  return tags.map((operand) => ({ range, aspect: 'modRevision', relation: 'notEqual', operand }));
}

/**
 * Extracts the result of the inner transaction from a {@link guarded} transaction. Throws `precondition_failed` if the
 * inner transaction did not run.
 */
export function unguarded(conditions: Preconditions | null, done: Done): Done {
  const inner = innerOf(conditions, done);
  if (typeof inner === 'string') throw preconditionFailed(inner, done.revision);
  return inner;
}

/** Whether both the preconditions and the conditions of the inner transaction held. */
export function hasSucceeded(conditions: Preconditions | null, done: Done): boolean {
  const inner = innerOf(conditions, done);
  return typeof inner !== 'string' && inner.succeeded;
}

/** The result of the inner transaction, or the name of the precondition that kept it from running. */
function innerOf(conditions: Preconditions | null, done: Done): Done | (typeof NAMES)[number] {
  const { revision } = done;
  let inner = done;
  for (const name of NAMES) {
    if ((conditions?.[name] ?? null) === null) continue;
    const [outcome] = inner.outcomes;
    if (outcome?.did !== 'choose') return name;
    inner = { ...outcome, revision };
  }
  return inner;
}

export function preconditionFailed(name: (typeof NAMES)[number], revision: number): HttpError {
  const message =
    name === 'if-match'
      ? 'If-Match: the key does not exist or has another ETag'
      : 'If-None-Match: the key exists, or has this ETag';
  return new HttpError('precondition_failed', message, { details: { revision } });
}
