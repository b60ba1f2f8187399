import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { askToConfirm, notice } from '../ui/index.ts';
import type { Bytes } from './bytes.ts';
import { nameText } from './marked-text.ts';
import { failureOf } from './poll.ts';

/** Whether an action on the open key is under way. */
export const isBusy = signal(false);
/** Why the last action on the open key failed; empty if it did not. */
export const mistake = signal('');

/** Runs an action of the user, one at a time, and reports its failure. */
export function attempt(action: () => Promise<void> | void): void {
  if (isBusy.value) return;
  isBusy.value = true;
  mistake.value = '';
  void (async () => await action())()
    .catch((error: unknown) => (mistake.value = failureOf(error).message))
    .finally(() => (isBusy.value = false));
}

export function askToDelete(key: Bytes): Promise<boolean> {
  const text = h('p', null, nameText(key), ' will be deleted for all clients.');
  return askToConfirm({ title: 'Delete this key?', text, action: 'Delete' });
}

export function mistakeNotice(): VNode | null {
  return mistake.value === '' ? null : notice('bad', visible(mistake.value));
}
