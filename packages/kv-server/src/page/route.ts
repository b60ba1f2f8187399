/** A location within the page. It is kept in the URL's fragment, so that servers and proxies need not know about it. */
export interface Route {
  /** The path of a view; empty for the default view. */
  readonly path: string;
  readonly params: Readonly<Record<string, string | undefined>>;
}

/** The `href` of a view, such as `#/keys?key=app/port`. Undefined parameters are left out. */
export function hrefOf(path: string, params: Route['params'] = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) if (value !== undefined) query.set(name, value);
  const text = query.toString().replaceAll('%2F', '/');
  return text === '' ? `#/${path}` : `#/${path}?${text}`;
}

/** The inverse of {@link hrefOf}. It accepts any text. */
export function parseRoute(fragment: string): Route {
  const [, path = '', query = ''] = /^#?\/?([^?]*)\??(.*)$/s.exec(fragment) ?? [];
  return { path, params: Object.fromEntries(new URLSearchParams(query)) };
}
