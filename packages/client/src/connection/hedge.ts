import { isSeaworthyError } from '../errors.ts';
import type { Cancel, ClientClock } from '../system/ports.ts';
import type { Call } from './call.ts';
import type { Channel } from './channel.ts';

const MAX_DELAY_MS = 500;

/**
 * A hedged request, which avoids head-of-line blocking. If `call` stays unanswered while `channel` is busy with other
 * messages, the call that `repeat` creates sends the same request on another connection. The first answer wins, so
 * the request must be idempotent. Beside a nearby follower, the request is repeated at once, because noticing that the
 * follower hangs would take longer than a short lease lasts.
 */
export async function hedge(
  clock: ClientClock,
  channel: Channel,
  call: Call,
  repeat: () => Call,
): Promise<unknown> {
  const delayMs = Math.min(MAX_DELAY_MS, call.timeoutMs / 4);
  const endsAt = clock.monotonicNow() + call.timeoutMs;
  let second: Call | undefined;
  let cancel: Cancel | undefined;
  try {
    return await new Promise((resolve, reject) => {
      call.promise.then(resolve, (error: Error) => {
        // Without a session, a lost connection fails the call. The repeated one may still succeed in the time left.
        const leftMs = endsAt - clock.monotonicNow();
        const isLost = isSeaworthyError(error) && error.code === 'outcome_unknown';
        if (!isLost || leftMs <= 0 || second?.settled !== false) return reject(error);
        cancel?.();
        cancel = clock.schedule(leftMs, () => reject(error));
        second.promise.catch(() => reject(error));
      });
      const sendAgain = (): void => {
        second = repeat();
        second.submit();
        // The first call reports any failure.
        second.promise.then(resolve, () => undefined);
      };
      const check = (): void => {
        cancel = clock.schedule(delayMs, check);
        if (!call.settled && second?.settled !== false && channel.quietMs < delayMs) sendAgain();
      };
      cancel = clock.schedule(delayMs, check);
      if (channel.usesNearbyFollower) sendAgain();
    });
  } finally {
    cancel?.();
    for (const each of [call, second])
      if (each?.settled === false)
        each.abandon('aborted', 'the same request has ended on another connection');
  }
}
