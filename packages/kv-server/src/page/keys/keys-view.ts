import { clip } from '@seaworthy/porcupine/page';
import { computed, effect, untracked } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { emptyState, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import { mistake } from './attempt.ts';
import { hasDrafts, newKeyCard } from './editor.ts';
import { keyText } from './escapes.ts';
import { keyCard } from './key-card.ts';
import { followKey, readPast } from './key-state.ts';
import { keysRoute, type KeysRoute } from './keys-route.ts';
import { listCard } from './list-card.ts';
import { followList, listFailure } from './list-state.ts';
import { isStale } from './poll-keys.ts';
import { promptView } from './prompt-view.ts';
import { followRights } from './rights.ts';
import { resetSearch } from './search-field.ts';
import { resetValueText } from './value-text.ts';

// The page is rendered at every tick of the feed, but these cards are rendered only when their contents have changed.
const list = computed(listCard);
const detail = computed((): VNode => {
  const { key, isNew } = keysRoute.value;
  if (isNew) return newKeyCard();
  if (key !== null) return keyCard(key);
  return h(
    'div',
    { class: 'card no-key' },
    emptyState('No key is open', 'Choose a key to see its value and its versions.'),
  );
});

export const keysView: View = {
  name: 'Keys',
  path: 'keys',
  needsUser: true,
  render,
  watch,
  subject,
  hasUnsaved: hasDrafts,
};

function render(): VNode {
  const { key, isNew } = keysRoute.value;
  return h(
    'div',
    { class: `keys-view ${key !== null || isNew ? 'has-detail' : ''}` },
    isStale.value
      ? notice(
          'warn',
          h('strong', null, 'No majority. '),
          'These keys are this server’s own copy, which may be out of date. Nothing can be written until it reaches a majority of the nodes.',
        )
      : null,
    h(
      'div',
      { class: 'keys-panes' },
      list.value,
      h('div', { class: 'keys-detail' }, detail.value, promptView()),
    ),
  );
}

function subject(): string | null {
  const { key, prefix } = keysRoute.value;
  return clip(keyText(key ?? prefix)) || null;
}

function watch(end: AbortSignal): void {
  const rights = followRights(
    computed(() => listFailure.value?.code === 'permission_denied'),
    end,
  );
  /** Runs `start` again whenever the user's rights or one of these parts of the route change. */
  const follow = (
    parts: readonly (keyof KeysRoute)[],
    start: (route: KeysRoute, end: AbortSignal) => void,
  ): void => {
    const wanted = computed(() => JSON.stringify(parts.map((part) => keysRoute.value[part])));
    const stop = effect(() => {
      void wanted.value;
      if (rights.value === null) return undefined;
      const running = new AbortController();
      untracked(() => start(keysRoute.value, running.signal));
      return () => running.abort();
    });
    end.addEventListener('abort', () => stop());
  };
  follow(['prefix', 'isFlat', 'from', 'before'], followList);
  follow(['key'], ({ key }, running) => followKey(key, running));
  follow(['key', 'revision'], ({ key, revision }, running) => readPast(key, revision, running));
  follow(['prefix'], resetSearch);
  follow(['key', 'isNew'], () => {
    mistake.value = '';
    resetValueText();
  });
  end.addEventListener('abort', resetSearch);
}
