/**
 * Yields the values of `source`. When `signal` aborts, it throws the signal's reason at once, even if the source is
 * stuck.
 */
export async function* untilAborted<Value>(
  source: AsyncIterable<Value>,
  signal: AbortSignal,
): AsyncGenerator<Value, void, undefined> {
  const values = (async function* (): AsyncGenerator<Value, void, undefined> {
    yield* source;
  })();
  let interrupt: (reason: unknown) => void = () => undefined;
  signal.addEventListener('abort', () => interrupt(signal.reason));
  try {
    for (;;) {
      signal.throwIfAborted();
      const step = await new Promise<IteratorResult<Value, void>>((resolve, reject) => {
        interrupt = reject;
        values.next().then(resolve, reject);
      });
      if (step.done === true) return;
      yield step.value;
    }
  } finally {
    const returned = values.return().catch(() => undefined);
    if (!signal.aborted) await returned;
  }
}
