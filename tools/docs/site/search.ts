/**
 * Options of the site's search. It treats a flag such as `--time-limit` as one word, and ranks the reference pages
 * first for a flag. VitePress sends these functions to the browser as text, so they must not refer to anything outside
 * their own body.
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
    boostDocument: (page: string, term: string): number => {
      if (!term.startsWith('--')) return 1;
      // Other commands share flags with `run`, and their short sections would otherwise rank above its own.
      if (/\/reference\/chaos\.html#(?:system|workload|faults|runs-and-results)$/.test(page)) return 10;
      return /\/reference\/(?:chaos|checker|cli|configuration)\.html/.test(page) ? 5 : 1;
    },
  },
};
