import type { ErrorReply } from '@seaworthy/client/wire';

import type { OnChanges, OpenWatch } from './watches.ts';

/** Begins a watch whose permission is checked before each answer; the first denial takes the place of that answer and ends it. */
export function guardWatch(
  judge: (done: (denied: ErrorReply | null) => void) => void,
  begin: (guarded: OnChanges) => OpenWatch,
  onChanges: OnChanges,
): OpenWatch {
  let open: OpenWatch | null = null;
  // It stays though its reason may pass: no answer may follow one that was kept back.
  let why: ErrorReply | null = null;
  open = begin((reply, hasMore) =>
    judge((denied) => {
      why ??= denied;
      if (why === null) onChanges(reply, hasMore);
      // Which comes back here, for the last time.
      else if (hasMore) open?.end();
      else onChanges({ ok: false, refusal: why }, false);
    }),
  );
  // Changes that waited were judged before there was a watch to end.
  if (why !== null) open.end();
  return open;
}
