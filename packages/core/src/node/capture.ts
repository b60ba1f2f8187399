import { RaftError } from '../errors.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import { copyOf, isPromise, kindOf } from './values.ts';

type Chunks = Iterable<unknown> | AsyncIterable<unknown>;

/**
 * Captures the current state of a machine as bytes. Calls `onError` if `snapshot()` fails or returns something other
 * than bytes. A snapshot replaces the log, so other values are never converted by guesswork.
 */
export function capture(machine: StateMachine<unknown>, onError: () => void): AsyncIterable<Uint8Array> {
  try {
    return checked(chunksOf(machine), onError);
  } catch (error) {
    onError();
    throw error;
  }
}

/**
 * Says which methods a machine lacks for snapshots, since not every author uses TypeScript; null if it has them all.
 */
export function whyNoSnapshots(machine: Partial<StateMachine<unknown>>): string | null {
  const missing = (['snapshot', 'restore'] as const).filter((name) => typeof machine[name] !== 'function');
  if (missing.length === 0) return null;
  return `the state machine has no ${missing.join('() and no ')}(), so no snapshot is taken and the log grows without limit`;
}

function chunksOf(machine: StateMachine<unknown>): Chunks {
  const missing = whyNoSnapshots(machine);
  if (missing !== null) throw new RaftError('invalid_argument', missing);
  const given: unknown = machine.snapshot();
  const { snapshot } = machine as { snapshot: { [Symbol.toStringTag]?: string } };
  return snapshot[Symbol.toStringTag] === 'AsyncGeneratorFunction'
    ? begun(given as AsyncGenerator)
    : chunksIn(given);
}

/**
 * Converts the return value of `snapshot()` to chunks of bytes. Fails with `invalid_argument` if a node would refuse
 * the value.
 */
export function checkedChunks(given: unknown): AsyncIterable<Uint8Array> {
  return checked(chunksIn(given), () => undefined);
}

function chunksIn(given: unknown): Chunks {
  // Copied, because `apply` keeps running while the store writes, and may change these bytes.
  if (isBinary(given)) return [copyOf(bytesOf(given))];
  if (isPromise(given)) {
    given.then(undefined, () => undefined);
    throw mistake('a promise', 'capture the state before it returns: remove `async`, and return the bytes');
  }
  if (typeof given === 'object' && given !== null) {
    if (Symbol.asyncIterator in given) return given as AsyncIterable<unknown>;
    // All chunks are read now, because a generator that ran later would see a later state.
    if (Symbol.iterator in given && !(given instanceof Map))
      return Array.from(given as Iterable<unknown>, (chunk) => copyOf(bytesOf(chunk)));
  }
  throw mistake(kindOf(given), encoding(given));
}

/**
 * Runs the body of an `async *snapshot()` up to its first chunk immediately, while the state still matches the
 * snapshot's index.
 */
function begun(chunks: AsyncGenerator): AsyncIterable<unknown> {
  const first = chunks.next().then((step) => (step.done === true ? [] : [copyOf(bytesOf(step.value))]));
  first.catch(() => undefined);
  return (async function* (): AsyncIterable<unknown> {
    try {
      yield* await first;
      yield* chunks;
    } finally {
      await chunks.return(undefined);
    }
  })();
}

async function* checked(chunks: Chunks, onError: () => void): AsyncIterable<Uint8Array> {
  try {
    for await (const chunk of chunks) yield bytesOf(chunk);
  } catch (error) {
    onError();
    throw error;
  }
}

function isBinary(value: unknown): value is ArrayBufferView | ArrayBuffer {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
}

function bytesOf(chunk: unknown): Uint8Array {
  if (chunk instanceof Uint8Array) return chunk;
  if (!isBinary(chunk)) throw mistake(`a chunk of type ${kindOf(chunk)}`, encoding(chunk));
  return ArrayBuffer.isView(chunk)
    ? new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    : new Uint8Array(chunk);
}

function encoding(value: unknown): string {
  const text = typeof value === 'string' ? 'text' : 'JSON.stringify(state)';
  return `give a Uint8Array, or an iterable of them, such as new TextEncoder().encode(${text})`;
}

function mistake(got: string, remedy: string): RaftError {
  return new RaftError(
    'invalid_argument',
    `snapshot() of the state machine returned ${got}; it must ${remedy}`,
  );
}
