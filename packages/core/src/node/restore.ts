import { RaftError } from '../errors.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import { capture } from './capture.ts';
import type { NodeWarning } from './types.ts';
import { asError, isPromise } from './values.ts';

const EMPTY =
  'the snapshot has 0 bytes. Unless the state was empty, snapshot() returned something other than bytes when it was taken, ' +
  'and the state up to the snapshot is missing: correct snapshot(), and rebuild this node from a healthy member or a backup';
const READ_ALL = 'it must be async, and read them with `for await (const chunk of chunks)` before it returns';

/**
 * Restores a machine, and checks that it has read the snapshot. A machine that ignores its snapshot would silently
 * continue from a wrong state. Returns the size of the snapshot. Fails with `invalid_argument`, `corrupt_state`, or
 * what the machine or the source throws.
 */
export async function restore(
  machine: StateMachine<unknown>,
  chunks: AsyncIterable<Uint8Array>,
  warn: (warning: NodeWarning) => void,
): Promise<number> {
  if (typeof machine.restore !== 'function')
    throw new RaftError('invalid_argument', 'there is a snapshot, and the state machine has no restore()');
  const source = new CountedChunks(chunks);
  try {
    const restoring: unknown = machine.restore(source);
    if (isPromise(restoring)) await restoring;
    if (source.isBeingRead) throw mistake('returned before it had read its chunks to their end');
    await checkRest(machine, source);
  } catch (cause) {
    if (!source.isEmpty) throw cause;
    throw new RaftError('corrupt_state', `restore() failed (${asError(cause).message}): ${EMPTY}`, { cause });
  } finally {
    await source.close();
  }
  if (source.isEmpty) warn({ type: 'warning', code: 'empty_snapshot', message: EMPTY });
  return source.bytes;
}

/** Wraps the machine so that its snapshots are restored through the checks of {@link restore}. */
export function withCheckedRestore<Result>(
  machine: StateMachine<Result>,
  warn: (warning: NodeWarning) => void,
): Pick<StateMachine<Result>, 'apply' | 'restore'> {
  return {
    apply: (commands) => machine.apply(commands),
    restore: async (chunks) => void (await restore(machine, chunks, warn)),
  };
}

/**
 * Checks the bytes that `restore()` did not read. That is allowed only if the machine's own snapshot contains the same
 * bytes, as it does for a machine without any state.
 */
async function checkRest(machine: StateMachine<unknown>, source: CountedChunks): Promise<void> {
  if (source.isDone) return;
  const read = source.bytes;
  const rest = await collect(source);
  if (rest.length === 0) return;
  const own = await collect(capture(machine, () => undefined));
  if (own.length === read + rest.length && rest.every((byte, at) => byte === own[read + at])) return;
  throw mistake(`read ${read} of the ${read + rest.length} bytes in its chunks`);
}

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(new Uint8Array(chunk));
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

function mistake(what: string): RaftError {
  return new RaftError('invalid_argument', `restore() of the state machine ${what}; ${READ_ALL}`);
}

/**
 * Counts the bytes that are read. A reader that stops early does not close the source, so that the rest can be
 * examined.
 */
class CountedChunks implements AsyncIterableIterator<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  #pending = 0;
  bytes = 0;
  isDone = false;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#source = chunks[Symbol.asyncIterator]();
  }

  get isBeingRead(): boolean {
    return this.#pending > 0;
  }

  get isEmpty(): boolean {
    return this.isDone && this.bytes === 0;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    this.#pending++;
    // A failed read stays counted as pending, so that a machine that swallows the failure does not count as having read
    // to the end.
    const step = await this.#source.next();
    this.#pending--;
    if (step.done === true) this.isDone = true;
    else this.bytes += step.value.byteLength;
    return step;
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    return Promise.resolve({ done: true, value: undefined });
  }

  async close(): Promise<void> {
    if (!this.isDone) await this.#source.return?.();
  }
}
