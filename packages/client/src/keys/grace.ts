import { onAbort } from '../util/abort.ts';
import type { Cancel } from '../system/ports.ts';
import type { Backend } from './backend.ts';

/**
 * Long enough to send a request and, on most networks, to receive its answer. The caller may close the client right
 * afterwards.
 */
const GRACE_MS = 250;

/** Runs the final requests of a call. Their signal is aborted only a grace period after the caller's signal. */
export async function withGrace<Result>(
  { clock }: Backend,
  signal: AbortSignal | undefined,
  run: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const over = new AbortController();
  let cancel: Cancel | undefined;
  const begin = (): void => {
    cancel = clock.schedule(GRACE_MS, () => over.abort(signal?.reason));
  };
  if (signal?.aborted === true) begin();
  else if (signal !== undefined) cancel = onAbort(signal, begin);
  try {
    return await run(over.signal);
  } finally {
    cancel?.();
  }
}
