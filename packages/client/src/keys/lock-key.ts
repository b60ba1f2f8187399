import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { Encoding } from '../wire/index.ts';
import { bodyOf, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { onlyOutcome } from './transaction-results.ts';
import { Watch } from './watch.ts';

/** The key of a client that holds a lock. */
export interface Holder {
  readonly key: string;
  /** The revision at which the key was created. */
  readonly token: number;
  readonly lease: number;
}

/**
 * Resolves with an error when the holder has lost its key, or may have lost it. Resolves with null if `signal` is
 * aborted or the client is closed first.
 */
export async function untilLost(
  backend: Backend,
  encoding: Encoding<Bytes>,
  holder: Holder,
  signal: AbortSignal,
): Promise<SeaworthyError | null> {
  const isOver = (): boolean => signal.aborted || backend.end.aborted;
  const replaced = backend.cluster();
  try {
    await untilChanged(backend, encoding, holder, signal);
    const message = `the key ${holder.key} of the lock was deleted, or detached from its lease`;
    return isOver() ? null : new SeaworthyError('lease_not_found', message);
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
    // The lease itself reports a replaced cluster.
    return isOver() || replaced.aborted ? null : error;
  }
}

async function untilChanged(
  backend: Backend,
  encoding: Encoding<Bytes>,
  { key, token, lease }: Holder,
  signal: AbortSignal,
): Promise<void> {
  for (let since = token + 1; ;) {
    try {
      // The watch needs no silence limit. If no server answers, the lease ends, which aborts the signal.
      const watch = new Watch(backend, encoding, { key, since, maxSilenceMs: Infinity, signal });
      for await (const event of watch) if (event.type === 'delete' || event.lease !== lease) return;
      return;
    } catch (error) {
      if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
    }
    const body = bodyOf({ then: [{ get: key, want: 'keys' }] }, encoding);
    const answer = await backend.query(body, { signal, timeoutMs: Infinity });
    const [now] = onlyOutcome(answer, 'get').items;
    if (now?.createRevision !== token || now.lease !== lease) return;
    since = answer.revision + 1;
  }
}
