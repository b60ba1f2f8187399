import type { OutgoingReply } from '@seaworthy/client/wire';

/** The events that a {@link ClientSocket} reports. */
export interface ClientSocketHandlers {
  onMessage(data: Uint8Array, isBinary: boolean): void;
  /** The client answered a ping. */
  onAlive(): void;
  /** The connection failed, and closes by itself. */
  onError(error: Error): void;
  /** Buffered output was flushed. */
  onDrain(): void;
  /** Called once, after all other handlers. */
  onClose(): void;
}

/** A message-oriented connection to one client: a WebSocket, or its stand-in in the simulator. */
export interface ClientSocket {
  /** The client's address, for logs. */
  readonly remote: string;
  /** Bytes queued for sending. */
  readonly bufferedAmount: number;
  listen(handlers: ClientSocketHandlers): void;
  send(frame: Uint8Array): void;
  /** Sends replies as one frame. A socket implements this if it can do so more cheaply than through {@link send}. */
  sendReplies?(replies: readonly OutgoingReply[]): void;
  /** @internal Tells the client that its requests are making progress, so that it does not give up on this server. */
  reportProgress?(): void;
  /** Sends a ping; the pong triggers `onAlive`. */
  ping(): void;
  /** Reports no more messages until {@link resume}. */
  pause(): void;
  resume(): void;
  /** Closes gracefully after the queued frames. `code` is a close code of RFC 6455 §7.4.1. */
  close(code: number, reason: string): void;
  /** Ends the connection at once. */
  terminate(): void;
}
