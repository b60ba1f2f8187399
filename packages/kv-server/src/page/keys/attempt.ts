import { clip, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { sentenceOf } from '../api.ts';
import { h } from '../element.ts';
import { askToConfirm, notice } from '../ui/index.ts';
import type { Bytes } from './bytes.ts';
import { keyText } from './escapes.ts';
import { keysRoute } from './keys-route.ts';
import { nameText } from './marked-text.ts';

/** Whether an action on the open key is under way. */
export const isBusy = signal(false);
/** Why the last action on the open key failed; empty if it did not. */
export const mistake = signal('');

/** Runs an action of the user and reports its failure. Does nothing while another action is running. */
export function attempt(action: () => Promise<void> | void): void {
  if (isBusy.value) return;
  isBusy.value = true;
  mistake.value = '';
  const { key } = keysRoute.value;
  const report = (error: unknown): void => {
    // If the user has opened another key meanwhile, name the key that the failure is about.
    const subject = key === null ? 'New key' : clip(keyText(key));
    mistake.value = (keysRoute.value.key === key ? '' : `${subject}: `) + sentenceOf(error);
  };
  void (async () => await action())()
    .catch(report)
    .finally(() => (isBusy.value = false));
}

export function askToDelete(key: Bytes): Promise<boolean> {
  const text = h('p', null, nameText(key), ' will be deleted for all clients.');
  return askToConfirm({ title: 'Delete this key?', text, action: 'Delete' });
}

export function mistakeNotice(): VNode | null {
  return mistake.value === '' ? null : notice('bad', visible(mistake.value));
}
