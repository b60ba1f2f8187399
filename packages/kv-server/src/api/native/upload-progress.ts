import type { Duplex } from 'node:stream';

import type { Clock } from '@seaworthy/core';
import type { WebSocket } from 'ws';

const INTERVAL_MS = 100;

/**
 * Calls `report` periodically while the bytes of an incomplete message arrive. The client cannot see its bytes leave
 * the buffers of its kernel and of proxies. Without the reports, it would mistake the server's silence for a failure.
 */
export function watchUploads(webSocket: WebSocket, stream: Duplex, clock: Clock, report: () => void): void {
  let isComplete = false;
  let since: number | undefined;
  for (const event of ['message', 'ping', 'pong']) webSocket.on(event, () => (isComplete = true));
  // The parser's listener runs first, so it has already emitted any message that this chunk completes.
  stream.on('data', () => {
    if (isComplete) {
      isComplete = false;
      since = undefined;
      return;
    }
    const now = clock.monotonicNow();
    if (now - (since ??= now) < INTERVAL_MS) return;
    since = now;
    report();
  });
}
