import { visible } from '@seaworthy/porcupine/page';
import { effect } from '@preact/signals';
import { render, type VNode } from 'preact';

import { adminView, watchMembers } from './admin-view.ts';
import { logIn, needsLogin } from './api.ts';
import { commandOf, commandsFor, type Command } from './commands.ts';
import { dataView, watchData } from './data-view.ts';
import { h } from './element.ts';
import { fieldsOf } from './fields.ts';
import { ago } from './format.ts';
import { headlineOf } from './headline.ts';
import { nowView } from './now-view.ts';
import { open, opened, palette } from './palette.ts';
import { follow, isFile, lostSince, moment, shown, view } from './state.ts';
import { tape } from './timeline.ts';

/** The views by name, in the order of their tabs. */
export type Panes = Readonly<Record<string, () => VNode>>;

let panes: Panes = { Now: nowView, Data: dataView, Admin: adminView };
/** Renders extra content in the header. */
let addition = (): VNode | null => null;
/** A shorter loss of the feed is not reported: the server may only be slow. */
const LOST_MS = 2_000;
/** Extra commands for the palette. */
let extraCommands = (): readonly Command[] => [];

function commands(): readonly Command[] {
  return [
    ...commandsFor(Object.keys(panes)),
    { name: 'Show keyboard shortcuts', key: '?', act: () => open('keys') },
    ...extraCommands(),
  ];
}

function page(): VNode {
  const { frame, recording } = shown.value;
  const lostMs = lostSince.value === null ? 0 : Date.now() - lostSince.value;
  return h(
    'div',
    { class: 'page' },
    h(
      'header',
      null,
      h('h1', { 'aria-live': 'polite' }, frame === null ? 'Seaworthy' : headlineOf(frame)),
      addition(),
      lostMs > LOST_MS ? lost(lostMs) : null,
      moment.value === null || isFile.value
        ? null
        : h(
            'p',
            { class: 'notice' },
            `You are viewing the cluster as it was ${ago(recording.to - moment.value)} ago. `,
            h('button', { onClick: () => (moment.value = null) }, 'Back to now'),
          ),
      h(
        'div',
        { class: 'bar' },
        h(
          'nav',
          { 'aria-label': 'Views', class: 'group' },
          ...Object.keys(panes).map((name) =>
            h(
              'button',
              { class: 'chip', 'aria-pressed': view.value === name, onClick: () => (view.value = name) },
              name,
            ),
          ),
        ),
        h(
          'button',
          { class: 'link', onClick: () => open('commands') },
          'Commands ',
          h('kbd', null, 'Ctrl K'),
        ),
      ),
    ),
    h('main', null, needsLogin.value ? login() : (panes[view.value] ?? nowView)()),
    tape(),
    palette(commands),
  );
}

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
    restart();
  };
  return h(
    'form',
    { class: 'card login', onSubmit },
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

/** Stops the current view's polling or watch; only the visible view has one. */
let stop = (): void => undefined;
function restart(): void {
  stop();
  stop = view.value === 'Data' ? watchData() : view.value === 'Admin' ? watchMembers() : () => undefined;
}

function onKey(event: KeyboardEvent): void {
  if (opened.value !== null) return;
  const isForAll = (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k';
  const act = isForAll ? () => open('commands') : commandOf(event, commands())?.act;
  if (act === undefined) return;
  event.preventDefault();
  act();
}

/** Renders the page and keeps it updated. The views in `more` follow the built-in ones. */
export function startPage(
  more: Panes = {},
  alsoSay: () => VNode | null = () => null,
  alsoDo: () => readonly Command[] = () => [],
): void {
  panes = { ...panes, ...more };
  addition = alsoSay;
  extraCommands = alsoDo;
  // Connect first, so that the feed loads during the first render.
  void follow();
  document.addEventListener('keydown', onKey);
  const root = document.body.appendChild(document.createElement('div'));
  effect(() => render(page(), root));
  effect(() => {
    void view.value;
    restart();
  });
}
