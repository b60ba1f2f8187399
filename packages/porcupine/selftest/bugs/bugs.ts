import type { Bug } from './bug.ts';
import { EXPLAIN_BUGS } from './explain-bugs.ts';
import { FAST_BUGS } from './fast-bugs.ts';
import { ISOLATION_BUGS } from './isolation-bugs.ts';
import { MODEL_BUGS } from './model-bugs.ts';
import { SEARCH_BUGS } from './search-bugs.ts';

/** Every mistake that can be planted in the checker. */
export const BUGS: readonly Bug[] = [
  ...SEARCH_BUGS,
  ...FAST_BUGS,
  ...MODEL_BUGS,
  ...EXPLAIN_BUGS,
  ...ISOLATION_BUGS,
];
