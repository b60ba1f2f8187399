/**
 * Options of the site's search, which takes a flag such as `--time-limit` as one word and prefers the reference for it.
 * VitePress sends these functions to the browser as text, so they may use nothing outside themselves.
 */
export const SEARCH = {
  options: {
    tokenize: (text: string): string[] => [
      ...(text.match(/[\p{L}\p{N}]+/gu) ?? []),
      ...(text.match(/--[a-z][\w-]*/g) ?? []),
    ],
  },
  searchOptions: {
    tokenize: (query: string): string[] => query.match(/--[a-z][\w-]*|[\p{L}\p{N}]+/gu) ?? [],
    fuzzy: (term: string): number | false => !term.startsWith('--') && 0.2,
    boostDocument: (page: string, term: string): number =>
      term.startsWith('--') && /\/reference\/(?:chaos|checker|cli|configuration|server-cli)\.html/.test(page)
        ? 5
        : 1,
  },
};
