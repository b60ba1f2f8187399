import type { Cancel, ClientClock } from '../system/ports.ts';
import type { Call } from './call.ts';
import type { Channel } from './channel.ts';

const MAX_DELAY_MS = 500;

/**
 * A hedged request, which avoids head-of-line blocking. If `call` stays unanswered while `channel` is busy with other
 * messages, `repeat` sends the same request on another connection. The first answer wins, so the request must be
 * idempotent.
 */
export async function hedge(
  clock: ClientClock,
  channel: Channel,
  call: Call,
  repeat: () => Call,
): Promise<unknown> {
  const delayMs = Math.min(MAX_DELAY_MS, call.timeoutMs / 4);
  let second: Call | undefined;
  let cancel: Cancel | undefined;
  try {
    return await new Promise((resolve, reject) => {
      call.promise.then(resolve, reject);
      const check = (): void => {
        cancel = clock.schedule(delayMs, check);
        if (call.settled || second?.settled === false || channel.quietMs >= delayMs) return;
        second = repeat();
        // The first call reports any failure.
        second.promise.then(resolve, () => undefined);
      };
      cancel = clock.schedule(delayMs, check);
    });
  } finally {
    cancel?.();
    for (const each of [call, second])
      if (each?.settled === false)
        each.abandon('aborted', 'the same request has ended on another connection');
  }
}
