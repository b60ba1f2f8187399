import { connect } from '@seaworthy/client';
import { systemClock, type Clock } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

it('a stopped server leaves no timer that would delay the exit of the process', async () => {
  /** Where each pending timer was set. */
  const pending = new Set<Error>();
  const clock: Clock = {
    monotonicNow: () => systemClock.monotonicNow(),
    wallNow: () => systemClock.wallNow(),
    defer: (run) => systemClock.defer(run),
    schedule: (delayMs, run) => {
      const origin = new Error(`a timer of ${delayMs} ms`);
      // Ignore short timers, which do not delay the exit noticeably.
      if (delayMs > 500) pending.add(origin);
      const cancel = systemClock.schedule(delayMs, () => {
        pending.delete(origin);
        run();
      });
      return () => {
        pending.delete(origin);
        cancel();
      };
    },
  };
  const server = await startAlone({ clock });
  await using kv = await connect({ endpoints: server.clientUrl, timeoutMs: 60_000 });
  await kv.put('a', '1');
  await server.end();
  expect([...pending].map(({ stack }) => stack)).toEqual([]);
});
