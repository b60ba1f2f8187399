import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { Encoding } from '../wire/index.ts';
import { bodyOf, sleepUnlessAborted, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { Draft } from './draft.ts';

const FIRST_PAUSE_MS = 2;
const MAX_PAUSE_MS = 100;

/**
 * Optimistic concurrency control: commits the writes of `run` if no key that it read has changed,
 * and otherwise runs it again. `run` must therefore have no other side effects.
 */
export async function transactOptimistically<Result>(
  backend: Backend,
  encoding: Encoding<Bytes>,
  run: (draft: Draft) => Promise<Result> | Result,
  options: CallOptions,
): Promise<Result> {
  const { timeoutMs = backend.timeoutMs, signal } = options;
  const { clock, random, end } = backend;
  const deadline = clock.monotonicNow() + timeoutMs;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(MAX_PAUSE_MS, pauseMs * 2)) {
    const leftMs = deadline - clock.monotonicNow();
    if (leftMs <= 0)
      throw new SeaworthyError(
        'timeout',
        `the transaction kept conflicting with other writes for ${timeoutMs} ms`,
      );
    const result = await attempt(backend, encoding, run, { signal, timeoutMs: leftMs });
    if (result !== CONFLICT) return result;
    // Jitter keeps conflicting transactions from colliding again at once.
    await sleepUnlessAborted(clock, (pauseMs * random.uint32()) / 2 ** 32, signal, end);
  }
}

const CONFLICT = Symbol('conflict');

async function attempt<Result>(
  backend: Backend,
  encoding: Encoding<Bytes>,
  run: (draft: Draft) => Promise<Result> | Result,
  options: CallOptions,
): Promise<Result | typeof CONFLICT> {
  const draft = new Draft(backend, encoding, options);
  try {
    const result = await run(draft);
    const { plan } = draft;
    if (plan.then?.length === 0) return result;
    const { succeeded } = await backend.transact(bodyOf(plan, encoding), options);
    return succeeded ? result : CONFLICT;
  } catch (error) {
    // The revision of the first read has been compacted; a new attempt starts at a current one.
    if (isSeaworthyError(error) && error.code === 'compacted') return CONFLICT;
    throw error;
  }
}
