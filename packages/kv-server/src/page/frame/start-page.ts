import { visible } from '@seaworthy/porcupine/page';
import { effect, untracked } from '@preact/signals';
import { render, type VNode } from 'preact';

import { accessView } from '../access/access-view.ts';
import { logIn, needsLogin } from '../api.ts';
import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { ago } from '../format.ts';
import { keysView } from '../keys/keys-view.ts';
import { leasesView } from '../leases/leases-view.ts';
import { membersView } from '../members/members-view.ts';
import { overviewView } from '../overview/overview-view.ts';
import { startRouter, view } from '../router.ts';
import { follow, isFile, lostSince, moment, shown } from '../state.ts';
import { confirmationDialog } from '../ui/confirmation.ts';
import type { View } from '../view.ts';
import { commandOf, commandsFor, type Command } from './commands.ts';
import { header } from './header.ts';
import { open, palette } from './palette.ts';
import { tape } from './timeline.ts';

/** Views by name, in the order of their links. Each has the time line. */
export type Panes = Readonly<Record<string, () => VNode>>;

const LOST_MS = 2_000;

/** Warns that the feed is lost, so that stale data is not taken for current. */
function lost(lostMs: number): VNode {
  const others = [...(shown.value.frame?.nodes.values() ?? [])].flatMap(
    ({ look }) => look?.status.leaderUrl ?? [],
  );
  return h(
    'p',
    { class: 'notice alarm', role: 'alert' },
    `This server has not answered for ${ago(lostMs)}. The page is out of date, and retries every second. `,
    ...[...new Set(others)].map((url) => h('a', { href: url }, `Open ${visible(url)}`)),
  );
}

function login(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const field = fieldsOf(event);
    logIn(field('user'), field('password'));
  };
  return h(
    'form',
    { class: 'card stack login', onSubmit },
    h('h2', null, 'Login required'),
    h(
      'label',
      null,
      'User ',
      h('input', { name: 'user', autocomplete: 'username', required: true, class: 'search' }),
    ),
    h(
      'label',
      null,
      'Password ',
      h('input', { name: 'password', type: 'password', autocomplete: 'current-password', class: 'search' }),
    ),
    h('button', null, 'Log in'),
  );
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
  const commands = (): readonly Command[] => [
    ...commandsFor(views),
    { name: 'Show keyboard shortcuts', key: '?', act: () => open('keys') },
    ...alsoDo(),
  ];
  document.addEventListener('keydown', (event) => onKey(event, commands()));
  const page = (): VNode => {
    const { recording } = shown.value;
    const lostMs = lostSince.value === null ? 0 : Date.now() - lostSince.value;
    return h(
      'div',
      { class: 'page' },
      header(views, current(), alsoSay()),
      h(
        'main',
        null,
        h('h1', { class: 'visually-hidden' }, current().name),
        lostMs > LOST_MS ? lost(lostMs) : null,
        moment.value === null || isFile.value
          ? null
          : h(
              'p',
              { class: 'notice' },
              `You are viewing the cluster as it was ${ago(recording.to - moment.value)} ago. `,
              h('button', { onClick: () => (moment.value = null) }, 'Back to now'),
            ),
        needsLogin.value ? login() : h('div', { key: current().path, class: 'stack' }, current().render()),
      ),
      current().hasTimeline === true ? tape() : null,
      palette(commands),
      confirmationDialog(),
    );
  };
  const root = document.body.appendChild(document.createElement('div'));
  effect(() => render(page(), root));
  effect(() => {
    const { watch } = current();
    if (needsLogin.value) return undefined;
    const watching = new AbortController();
    untracked(() => watch?.(watching.signal));
    return () => watching.abort();
  });
}
