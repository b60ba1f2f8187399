import { isDeepStrictEqual } from 'node:util';

import { until, withDeadline } from '@seaworthy/test-support';

export const PREFIX = 'watched/';
export const VALUE = Buffer.alloc(256, 'v');
/** The number of changes that the thousand watchers receive as a warm-up before the measurement. */
export const WARM_UP = 300;

/** Counts events. `until` resolves when the wanted number has come. */
export function counter() {
  let waits = [];
  const self = { count: 0 };
  const look = () => {
    for (const { wanted, resolve } of waits) if (self.count >= wanted) resolve();
    waits = waits.filter(({ wanted }) => self.count < wanted);
  };
  self.onEvents = (events) => {
    self.count += events;
    if (waits.length > 0 && self.count >= waits[0].wanted) look();
  };
  self.until = (wanted) =>
    new Promise((resolve) => {
      waits.push({ wanted, resolve });
      look();
    });
  return self;
}

/** Throws unless a watcher receives each change exactly once and in order. */
export async function checkEvents(client) {
  const heard = [];
  await client.listen((key, value) => heard.push([key, value]));
  const put = Array.from({ length: 200 }, (_, number) => [
    `${PREFIX}${number % 7}`,
    Buffer.from(`${number}`),
  ]);
  for (const [key, value] of put) await client.put(key, value);
  await until('a watcher to hear of all', () => heard.length >= put.length);
  const wrong = heard.findIndex((event, at) => !isDeepStrictEqual(event, put[at]));
  if (wrong >= 0) throw new Error(`event ${wrong} of ${heard.length} is ${heard[wrong]}, not ${put[wrong]}`);
}

/**
 * Opens a thousand watchers. `timeChanges` returns the milliseconds from each put until all watchers have received it.
 */
export async function watchByThousand(client) {
  const received = counter();
  const watchers = await client.watch(1_000, received.onEvents);
  let changes = 0;
  const timeChanges = async (count) => {
    const times = [];
    while (times.length < count) {
      const began = performance.now();
      const all = received.until(++changes * 1_000);
      await client.put(`${PREFIX}one`, VALUE);
      await withDeadline('a change to reach all watchers', all);
      times.push(performance.now() - began);
    }
    return times;
  };
  return { timeChanges, close: () => watchers.close() };
}
