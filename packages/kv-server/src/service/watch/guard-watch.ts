import type { ErrorReply } from '@seaworthy/client/wire';

import type { OnChanges, OpenWatch } from './watches.ts';

/**
 * Opens a watch whose permission is checked before each answer. The first denial replaces that answer and ends the
 * watch.
 */
export function guardWatch(
  judge: (done: (denied: ErrorReply | null) => void) => void,
  begin: (guarded: OnChanges) => OpenWatch,
  onChanges: OnChanges,
): OpenWatch {
  let open: OpenWatch | null = null;
  // A denial is final even if the permission is granted again. A later answer would hide from the client that an
  // earlier answer was withheld.
  let why: ErrorReply | null = null;
  open = begin((reply, hasMore) =>
    judge((denied) => {
      why ??= denied;
      if (why === null) onChanges(reply, hasMore);
      // `end` calls this callback once more, with `hasMore` false.
      else if (hasMore) open?.end();
      else onChanges({ ok: false, refusal: why }, false);
    }),
  );
  // Pending changes may have been denied during `begin`, before there was a watch to end.
  if (why !== null) open.end();
  return open;
}
