/** The prefix of all keys that are checked by their revisions. */
export const SCOPE = 'x/';
/** The prefix of fenced keys: one per lock, holding the token of the last holder that wrote it. */
export const GUARDED = 'x/held/';
