import { clip, visible } from '@seaworthy/porcupine/page';
import { computed, effect, untracked } from '@preact/signals';
import { render, type VNode } from 'preact';

import { accessView } from '../access/access-view.ts';
import { guardHistoryEntry, hasLoginEnded, loggedInAs } from '../credentials.ts';
import { h } from '../element.ts';
import { keysView } from '../keys/keys-view.ts';
import { focusSearch } from '../keys/search-field.ts';
import { leasesView } from '../leases/leases-view.ts';
import { membersView } from '../members/members-view.ts';
import { overviewView } from '../overview/overview-view.ts';
import { navigate, route, startRouter, view } from '../router.ts';
import { follow, isFile, moment } from '../state.ts';
import { cancelConfirmation, confirmationDialog } from '../ui/confirmation.ts';
import type { View } from '../view.ts';
import { commandOf, commandsFor, type Command } from './commands.ts';
import { clusterName, header } from './header.ts';
import {
  admissionTo,
  followAccess,
  loggedOutPage,
  loginCard,
  loginCommands,
  loginDialog,
  loginNotice,
} from './login.ts';
import { notices } from './notices.ts';
import { open, palette } from './palette.ts';
import { timeline } from './timeline.ts';

/** Views by name, in the order of their links. Each has the time line. */
export type Panes = Readonly<Record<string, () => VNode>>;

/**
 * The title of the browser tab. The most specific part comes first, because a tab shows only the beginning of its
 * title.
 */
function titleOf({ name, subject }: View): string {
  const opened = subject?.() ?? null;
  const cluster = clusterName.value === 'seaworthy' ? null : clusterName.value;
  return [opened, name, cluster, 'Seaworthy']
    .flatMap((part) => (part === null || part === '' ? [] : clip(visible(part))))
    .join(' · ');
}

/** Resets the state that belonged to the previous view. */
function enter({ hasTimeline }: View): void {
  window.scrollTo(0, 0);
  if (hasTimeline !== true && !isFile.value) moment.value = null;
}

function onKey(event: KeyboardEvent, commands: readonly Command[]): void {
  if (document.querySelector('dialog[open]') !== null) return;
  const isForAll = (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k';
  const act = isForAll ? () => open('commands') : commandOf(event, commands)?.act;
  if (act === undefined) return;
  event.preventDefault();
  act();
}

function viewsOf(more: Panes | readonly View[]): readonly View[] {
  if (Array.isArray(more)) return more as readonly View[];
  return Object.entries(more as Panes).map(([name, render]) => ({
    name,
    path: encodeURIComponent(name.toLowerCase()),
    render,
    hasTimeline: true,
  }));
}

/**
 * Renders the page and keeps it updated.
 *
 * @param more views that follow the built-in ones.
 * @param alsoSay renders extra content in the header.
 * @param alsoDo gives extra commands for the palette.
 */
export function startPage(
  more: Panes | readonly View[] = [],
  alsoSay: () => VNode | null = () => null,
  alsoDo: () => readonly Command[] = () => [],
): void {
  // Connect first, so that the feed loads during the first render.
  void follow();
  const views = [overviewView, keysView, leasesView, membersView, accessView, ...viewsOf(more)] as const;
  startRouter(views);
  const current = (): View => views.find(({ name }) => name === view.value) ?? overviewView;
  followAccess(current);
  loggedInAs.subscribe(guardHistoryEntry);
  window.addEventListener('beforeunload', (event) => {
    // Nothing may delay the end of a login.
    if (!hasLoginEnded.value && views.some(({ hasUnsaved }) => hasUnsaved?.() === true))
      event.preventDefault();
  });
  const commands = (): readonly Command[] => [
    ...commandsFor(views, current()),
    { name: 'Search keys', key: '/', act: focusSearch },
    { name: 'Show keyboard shortcuts', key: '?', act: () => open('keys') },
    ...loginCommands(),
    ...alsoDo(),
  ];
  document.addEventListener('keydown', (event) => onKey(event, commands()));
  const admission = computed(() => admissionTo(current()));
  const content = (): VNode | null => {
    if (admission.value === 'unknown') return null;
    if (admission.value === 'login') return loginCard();
    return h('div', { key: current().path, class: 'stack' }, current().render());
  };
  const page = (): VNode =>
    h(
      'div',
      { class: 'page' },
      header(views, current(), alsoSay()),
      h(
        'main',
        null,
        h('h1', { class: 'visually-hidden' }, current().name),
        loginNotice(),
        ...notices(current()),
        content(),
      ),
      current().hasTimeline === true ? timeline() : null,
      palette(commands),
      loginDialog(),
      confirmationDialog(),
    );
  effect(() => {
    const entered = current();
    untracked(() => enter(entered));
  });
  // Close an open confirmation dialog when the route changes, for example through the browser's Back button, because
  // its subject is no longer shown.
  route.subscribe(cancelConfirmation);
  isFile.subscribe((isOpen) => {
    if (isOpen && current().hasTimeline !== true) navigate(overviewView.path);
  });
  const root = document.body.appendChild(document.createElement('div'));
  effect(() => render(hasLoginEnded.value ? loggedOutPage() : page(), root));
  effect(() => void (document.title = hasLoginEnded.value ? 'Seaworthy' : titleOf(current())));
  effect(() => {
    const { watch } = current();
    void loggedInAs.value;
    if (admission.value !== 'granted' || hasLoginEnded.value) return undefined;
    const watching = new AbortController();
    untracked(() => watch?.(watching.signal));
    return () => watching.abort();
  });
}
