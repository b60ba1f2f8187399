import type { OperationEvent } from '../history/event.ts';

/** Histories up to release 0.4.0 have `since` only in the text of the server's error. */
export function sinceOf({ since, error = '' }: OperationEvent): number | undefined {
  const [, digits] = /^compacted: .*history begins at (\d+)/.exec(error) ?? [];
  return since ?? (digits === undefined ? undefined : Number(digits));
}
