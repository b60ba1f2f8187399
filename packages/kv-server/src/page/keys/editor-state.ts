import { signal } from '@preact/signals';

import type { Bytes } from './bytes.ts';
import type { Draft } from './draft.ts';
import type { Item } from './store.ts';

export interface Edit {
  /** The version that the draft was made from. */
  readonly base: Item;
  readonly draft: Draft;
}

/** The unsaved edits, by key. They are kept while the user visits another key or view. */
export const edits = signal<ReadonlyMap<Bytes, Edit>>(new Map());

export function isEditing(key: Bytes): boolean {
  return edits.value.has(key);
}

/** Updates the unsaved edit of a key, or discards it if `edit` is null. */
export function setEdit(key: Bytes, edit: Edit | null): void {
  const next = new Map(edits.value);
  if (edit === null) next.delete(key);
  else next.set(key, edit);
  edits.value = next;
}
