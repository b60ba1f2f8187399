import { batch, effect, signal, untracked, type ReadonlySignal } from '@preact/signals';

import { guardHistoryEntry, hasLoginEnded } from './credentials.ts';
import { hrefOf, parseRoute, type Route } from './route.ts';
import type { View } from './view.ts';

export { hrefOf, type Route };

const current = signal<Route>({ path: '', params: {} });
/** The route in the address bar. */
export const route: ReadonlySignal<Route> = current;
/**
 * The name of the current view. Setting it navigates to that view. If it is set before the page starts, it chooses the
 * default view.
 */
export const view = signal('Overview');

let readLocation = (): void => undefined;

/**
 * Navigates to a view. With `replace`, the browser's history gets no new entry, which suits each further letter of a
 * search.
 */
export function navigate(path: string, params: Route['params'] = {}, { replace = false } = {}): void {
  if (hasLoginEnded.peek()) return;
  const href = hrefOf(path, params);
  if (replace || href === location.hash) history.replaceState(null, '', href);
  else history.pushState(null, '', href);
  readLocation();
}

/** Keeps the address bar, {@link route} and {@link view} in step. An unknown path shows the default view. */
export function startRouter(views: readonly [View, ...View[]]): void {
  const named = (wanted: string): View | undefined => views.find(({ name }) => name === wanted);
  const home = named(view.peek()) ?? views[0];
  readLocation = () => {
    guardHistoryEntry();
    const { path, params } = parseRoute(location.hash);
    const found = views.find((each) => each.path === path) ?? home;
    const before = current.peek();
    batch(() => {
      if (hrefOf(found.path, params) !== hrefOf(before.path, before.params))
        current.value = { path: found.path, params };
      view.value = found.name;
    });
  };
  readLocation();
  // A click on a link fires `popstate` at once, and `hashchange` only in a later task.
  window.addEventListener('popstate', readLocation);
  window.addEventListener('hashchange', readLocation);
  effect(() => {
    const { path, name } = named(view.value) ?? home;
    if (path === current.peek().path) view.value = name;
    else untracked(() => navigate(path));
  });
}
