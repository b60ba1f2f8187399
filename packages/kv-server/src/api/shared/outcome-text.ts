import { isUtf8 } from 'node:buffer';

import type { Action, KeyChange, KeyItem, KeyState, Outcome, Transaction } from '@seaworthy/client/wire';

import { listText, valueMembers, type JsonText } from './json-text.ts';
import { itemsAt, type LazyDone } from './store-calls.ts';
import { fromBytes, type Encoding } from './values.ts';

/** The encodings of keys and values in a response. Bytes that are not valid UTF-8 always use base64. */
export interface Form {
  readonly encoding: Encoding;
  readonly keyEncoding: Encoding;
}

export const AS_TEXT: Form = { encoding: 'utf8', keyEncoding: 'utf8' };

/** The fields of a JSON object; a field may be {@link JsonText}. */
export type Members = Readonly<Record<string, unknown>>;

/** The value of a key, with its revisions and version. */
export function stateMembers(
  { value, createRevision, modRevision, version }: KeyState,
  encoding: Encoding,
): Members {
  return { ...valueMembers(value, encoding), createRevision, modRevision, version };
}

/** A key with its value and metadata. A response may have thousands of keys, so each is built as a single object. */
function itemMembers(item: KeyItem, form: Form, withValue = true, type?: 'put' | 'delete'): Members {
  const key = fromBytes(item.key, form.keyEncoding);
  const value = withValue ? valueMembers(item.value, form.encoding) : undefined;
  return {
    type,
    key: key.value,
    keyEncoding: key.encoding === 'utf8' ? undefined : key.encoding,
    value: value?.value,
    encoding: value?.encoding,
    createRevision: item.createRevision,
    modRevision: item.modRevision,
    version: item.version,
    // Most keys have no lease.
    lease: item.lease === 0 ? undefined : item.lease,
  };
}

export function itemsText(items: Iterable<KeyItem>, form: Form, withValues = true): JsonText {
  return listText(items, (item) => itemMembers(item, form, withValues));
}

/** A list of keys that all use the same encoding. If any key is not valid UTF-8, all keys use base64. */
export function keysMembers(keys: readonly Uint8Array[], form: Form): Members {
  const encoding = form.keyEncoding === 'utf8' && keys.every((key) => isUtf8(key)) ? 'utf8' : 'base64';
  return {
    keys: listText(keys, (key) => fromBytes(key, encoding).value),
    keyEncoding: encoding === 'utf8' ? undefined : encoding,
  };
}

/** The result of a transaction. */
export function doneMembers(transaction: Transaction, done: LazyDone, form: Form): Members {
  const { succeeded, revision } = done;
  return { succeeded, revision, results: resultsText(transaction, done, form) };
}

/** The result of each action of the branch that ran. */
function resultsText(transaction: Transaction, done: LazyDone, form: Form): JsonText {
  const actions = done.succeeded ? transaction.then : transaction.else;
  return listText(done.outcomes.entries(), ([at, outcome]) =>
    outcomeMembers(actions[at] as Action, outcome, done, form),
  );
}

function outcomeMembers(action: Action, outcome: Outcome<number>, done: LazyDone, form: Form): Members {
  const { did } = outcome;
  const wantsPrevious = 'previous' in action && action.previous;
  switch (did) {
    case 'get': {
      const withValues = action.do === 'get' && action.want === 'values';
      const items = itemsText(itemsAt(outcome.items, done), form, withValues);
      return { did, items, count: outcome.count, more: outcome.next !== null };
    }
    case 'put':
    case 'append': {
      const before = outcome.previous === null ? null : itemMembers(done.itemAt(outcome.previous), form);
      return { did, previous: wantsPrevious ? before : undefined };
    }
    case 'delete': {
      const previous = wantsPrevious ? itemsText(itemsAt(outcome.previous, done), form) : undefined;
      return { did, deleted: outcome.deleted, previous };
    }
    case 'choose': {
      const results = resultsText(action as Extract<Action, { do: 'choose' }>, { ...done, ...outcome }, form);
      return { did, succeeded: outcome.succeeded, results };
    }
    case 'lease': {
      const wantsKeys = action.do === 'revoke' || (action.do === 'lease' && action.keys);
      return { ...outcome, keys: undefined, ...(wantsKeys ? keysMembers(outcome.keys, form) : {}) };
    }
    case 'add':
    case 'leases':
    case 'compact':
      return outcome;
  }
}

/** The changes of one revision, which were applied atomically. */
export interface RevisionChanges {
  readonly revision: number;
  /** They must be iterated to their end before the next revision is taken. */
  readonly changes: Iterable<KeyChange>;
}

/** Groups changes, which must be in revision order, by revision. */
export function* byRevision(changes: Iterable<KeyChange>): Generator<RevisionChanges> {
  const rest = changes[Symbol.iterator]();
  let next = rest.next();
  function* changesOf(revision: number): Generator<KeyChange> {
    for (; next.done !== true && next.value.item.modRevision === revision; next = rest.next())
      yield next.value;
  }
  for (let last = 0; next.done !== true;) {
    const revision = next.value.item.modRevision;
    if (revision <= last) throw new RangeError(`the changes of revision ${last} were not all read`);
    yield { revision, changes: changesOf(revision) };
    last = revision;
  }
}

export function changesText(changes: Iterable<KeyChange>, form: Form, withPrevious: boolean): JsonText {
  return listText(changes, ({ item, previous }) => {
    const isDeleted = item.version === 0;
    const now = itemMembers(item, form, !isDeleted, isDeleted ? 'delete' : 'put');
    // For a deleted key, only the revision of the deletion is meaningful.
    const members = isDeleted ? { ...now, createRevision: undefined, version: undefined } : now;
    if (!withPrevious) return members;
    return { ...members, previous: previous === null ? null : itemMembers(previous, form) };
  });
}
