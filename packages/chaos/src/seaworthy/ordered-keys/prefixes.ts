/** All keys that are judged by their revisions begin with this. */
export const SCOPE = 'x/';
/** The prefix of fenced keys: one per lock, holding the token of the last holder that wrote it. */
export const GUARDED = 'x/held/';
