import { onAbort } from './abort.ts';

type Items<Item> = AsyncGenerator<Item, void, undefined>;

/**
 * Creates a generator that learns through a signal that its consumer has stopped iterating. The signal is needed
 * because JavaScript queues `return()` and `throw()` behind a pending `next()`, which may wait forever.
 */
export function interruptible<Item>(generate: (left: AbortSignal) => Items<Item>): Items<Item> {
  const left = new AbortController();
  const items = generate(left.signal);
  const [finish, fail] = [items.return.bind(items), items.throw.bind(items)];
  items.return = (value) => {
    left.abort();
    return finish(value);
  };
  items.throw = (error) => {
    left.abort();
    return fail(error);
  };
  return items;
}

/** A generator that reads the interruptible `source`, and interrupts it when its own consumer leaves. */
export function derived<From, Item>(
  source: Items<From>,
  generate: (source: Items<From>) => Items<Item>,
): Items<Item> {
  return interruptible((left) => {
    // An error of the source reaches the consumer through its pending `next()`.
    onAbort(left, () => void source.return().catch(() => undefined));
    return generate(source);
  });
}
