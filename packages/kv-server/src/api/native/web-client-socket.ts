import type { Duplex } from 'node:stream';

import { encodeReplies, FRAME_PART, splitFrame } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';
import type { WebSocket } from 'ws';

import type { Scheduler } from '../../admission/bulk-throttle.ts';
import { FrameMemory } from '../../admission/frame-memory.ts';
import type { RequestMemory } from '../../admission/request-memory.ts';
import type { ClientSocket, ClientSocketHandlers } from './client-socket.ts';
import { FramePool } from './frame-pool.ts';
import { watchUploads } from './upload-progress.ts';

const MAX_REASON_BYTES = 123;
const TRY_AGAIN_LATER = 1013;
const CONTROL_HEADER_BYTES = 6;

const pool = new FramePool();

/** The remote address and the limits of a WebSocket. */
export interface WebClient {
  /** The connection that the WebSocket runs over. */
  readonly stream: Duplex;
  readonly remote: string;
  readonly memory: RequestMemory;
  readonly scheduler: Scheduler;
  readonly maxFrameBytes: number;
  readonly clock: Clock;
  /** Whether the client has asked to receive long frames in parts. */
  readonly takesParts: boolean;
}

/** A {@link ClientSocket} over `ws`. */
export function webClientSocket(
  webSocket: WebSocket,
  { stream, remote, memory, scheduler, maxFrameBytes, clock, takesParts }: WebClient,
): ClientSocket {
  const pauses = new Pauses(webSocket);
  const frames = new FrameMemory(stream, memory, maxFrameBytes, {
    pause: () => pauses.begin('memory'),
    resume: () => pauses.end('memory'),
    giveUp: () =>
      webSocket.close(TRY_AGAIN_LATER, 'busy: the frame arrived too slowly while other requests waited'),
  });
  for (const event of ['ping', 'pong'])
    webSocket.on(event, (data: Buffer) => frames.passOver(CONTROL_HEADER_BYTES + data.length));
  answerPings(webSocket, pauses, scheduler);
  // Every client ignores an unsolicited pong (RFC 6455 §5.5.3), so a pong is a safe progress report. A web page cannot
  // see pongs, so a client that has asked for frames in parts gets an empty part instead.
  const reportProgress = (): void =>
    takesParts ? webSocket.send(Uint8Array.of(FRAME_PART)) : webSocket.pong();
  return {
    remote,
    reportProgress,
    get bufferedAmount() {
      return webSocket.bufferedAmount;
    },
    listen: (handlers: ClientSocketHandlers) => {
      webSocket.on('message', (data: Buffer, isBinary: boolean) => {
        frames.complete();
        handlers.onMessage(data, isBinary);
      });
      webSocket.on('pong', () => handlers.onAlive());
      watchUploads(webSocket, stream, clock, () => {
        // An upload in progress counts as a sign of life, because the client's pongs are queued behind it.
        handlers.onAlive();
        reportProgress();
      });
      // By now, `ws` has closed the connection with the right code, such as 1009 for a frame that is too large.
      webSocket.on('error', (error: Error) => handlers.onError(error));
      webSocket.on('close', () => handlers.onClose());
      stream.on('drain', () => handlers.onDrain());
    },
    send: (frame) => webSocket.send(frame),
    sendReplies: (replies) => {
      if (takesParts) return splitFrame(encodeReplies(replies)).forEach((part) => webSocket.send(part));
      const frame = encodeReplies(replies, pool.take);
      webSocket.send(frame, (error) => {
        if (!error) pool.give(frame);
      });
    },
    ping: () => webSocket.ping(),
    pause: () => pauses.begin('replies'),
    resume: () => pauses.end('replies'),
    close: (code, reason) => webSocket.close(code, Buffer.from(reason).subarray(0, MAX_REASON_BYTES)),
    terminate: () => webSocket.terminate(),
  };
}

/**
 * Protects against ping floods. In a burst of pings, only the first and the latest are answered (RFC 6455 §5.5.3), and
 * the connection is paused until the scheduler resumes it.
 */
function answerPings(webSocket: WebSocket, pauses: Pauses, scheduler: Scheduler): void {
  let isInRow = false;
  let latest: Buffer | null = null;
  webSocket.on('ping', (data: Buffer) => {
    if (isInRow) {
      if (latest === null) pauses.begin('pings');
      latest = data;
      return;
    }
    isInRow = true;
    webSocket.pong(data);
    scheduler.defer(() => {
      isInRow = false;
      if (latest === null) return;
      webSocket.pong(latest);
      latest = null;
      pauses.end('pings');
    });
  });
}

/** Tracks the reasons to pause a connection, and resumes it when none is left. */
class Pauses {
  readonly #webSocket: WebSocket;
  readonly #reasons = new Set<string>();

  constructor(webSocket: WebSocket) {
    this.#webSocket = webSocket;
  }

  begin(reason: string): void {
    this.#reasons.add(reason);
    this.#webSocket.pause();
  }

  end(reason: string): void {
    this.#reasons.delete(reason);
    if (this.#reasons.size === 0) this.#webSocket.resume();
  }
}
