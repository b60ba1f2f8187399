import { plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { covers } from '../access/permissions.ts';
import { sentenceOf } from '../api.ts';
import { UnknownOutcomeError } from '../check-in.ts';
import { h } from '../element.ts';
import { refresh } from '../poll.ts';
import { askToConfirm, button, notice, type Tone } from '../ui/index.ts';
import type { Bytes } from './bytes.ts';
import { keysRoute } from './keys-route.ts';
import { rangeOf } from './listing.ts';
import { nameText } from './marked-text.ts';
import { allowed, whyNoWrites } from './rights.ts';
import { Reader, removeRange } from './store.ts';

/** The server limits the size of a transaction. It accepts this many keys, whatever their values. */
const KEYS_PER_STEP = 10_000;

const isDeleting = signal(false);
const outcome = signal<{ readonly prefix: Bytes; readonly tone: Tone; readonly text: string } | null>(null);

export function deletePrefixButton(prefix: Bytes): VNode {
  const keys = { from: prefix, to: rangeOf(prefix).to || null };
  const mayDelete = covers(allowed('read'), keys) && covers(allowed('write'), keys);
  const obstacle = mayDelete ? null : 'Your roles do not let you read and write all keys with this prefix';
  return button(isDeleting.value ? 'Deleting…' : 'Delete prefix…', () => void deletePrefix(prefix), {
    kind: 'danger',
    disabledBecause: whyNoWrites() ?? (isDeleting.value ? 'A deletion is under way' : obstacle),
  });
}

/** The result of the last deletion. */
export function deletionNotice(): VNode | null {
  if (outcome.value === null) return null;
  const { prefix, tone, text } = outcome.value;
  const dismiss = button('Dismiss', () => (outcome.value = null));
  return notice(tone, nameText(prefix), `: ${visible(text)}`, dismiss);
}

/** Deletes the keys that the user has agreed to, and none that was created after they were counted. */
async function deletePrefix(prefix: Bytes): Promise<void> {
  outcome.value = null;
  const [reader, all] = [new Reader(), rangeOf(prefix)];
  let deleted = 0;
  try {
    const { revision } = await reader.range(all, { limit: 1, keysOnly: true });
    const keys = await reader.count(all);
    if (keys === null) throw new Error('the keys cannot be counted, because the prefix is too long');
    if (keys === 0) throw new Error('no key has this prefix');
    // If the user has moved on while the keys were counted, the question would seem to be about another prefix.
    if (keysRoute.value.prefix !== prefix || !(await confirm(prefix, keys))) return;
    isDeleting.value = true;
    for (let hasMore = true; hasMore;) {
      const step = await reader.range(all, { limit: KEYS_PER_STEP, keysOnly: true });
      ({ hasMore } = step);
      const last = hasMore ? step.items.at(-1) : undefined;
      const to = last === undefined ? all.to : step.items.length > 1 ? last.key : `${last.key}\0`;
      const removed = await removeRange({ ...all, to }, revision);
      if (removed === null) throw new Error('another client has added keys since they were counted');
      deleted += removed;
    }
    outcome.value = { prefix, tone: 'good', text: `Deleted ${plural(deleted, 'key')}.` };
  } catch (error) {
    const atOnce = error instanceof UnknownOutcomeError ? 'is not confirmed' : 'failed';
    const before = `The deletion ${deleted === 0 ? atOnce : `stopped after ${plural(deleted, 'key')}`}.`;
    outcome.value = { prefix, tone: 'bad', text: `${before} ${sentenceOf(error)}` };
  } finally {
    isDeleting.value = false;
    refresh();
  }
}

function confirm(prefix: Bytes, keys: number): Promise<boolean> {
  return askToConfirm({
    title: `Delete ${plural(keys, 'key')}?`,
    text: h(
      'p',
      null,
      'Every key that begins with ',
      h('b', null, nameText(prefix)),
      ' will be deleted for all clients.',
    ),
    action: `Delete ${plural(keys, 'key')}`,
  });
}
