/** Stops a timer; calling it twice, or after the timer fired, does nothing. */
export type Cancel = () => void;

/** The client's only source of time. */
export interface ClientClock {
  /** Milliseconds, with fractions, from a fixed but unknown moment. Never goes back. */
  monotonicNow(): number;
  /** Calls `run` once, after at least `delayMs` milliseconds. */
  schedule(delayMs: number, run: () => void): Cancel;
  /**
   * Calls `run` once, after the current task and before any timer; used to batch the calls of one
   * tick.
   */
  defer(run: () => void): void;
}

/** The client's only source of randomness. */
export interface ClientRandom {
  /** A whole number from 0 to 2^32 - 1, each equally likely. */
  uint32(): number;
}

/** A socket's events; never called from within the call that created the socket. */
export interface SocketHandlers {
  /** A binary message as bytes, a text message as a string. */
  onMessage(message: Uint8Array | string): void;
  /**
   * Part of a message has arrived, at the client or at the server. If a socket never calls this handler, a long message
   * needs several attempts.
   */
  onProgress?(): void;
  /**
   * The last event, sent once: the connection failed, ended, or could not be opened. Not sent after
   * `close` or `destroy`.
   */
  onClose(reason: Error): void;
}

/** A message-oriented connection to a server. */
export interface Socket {
  /** Sends a binary message; calls `onSent` once it has left this process. Only used after the first message came in. */
  send(frame: Uint8Array, onSent: () => void): void;
  /** Closes the connection after flushing the data that was sent. No more events are reported. */
  close(): void;
  /** Ends the connection at once; reports nothing more. */
  destroy(): void;
}

/** Opens a connection to a `ws://` or `wss://` address. Failures are reported to `onClose`. */
export type ConnectSocket = (url: string, handlers: SocketHandlers) => Socket;

/** Gets a JSON document from an `http://` or `https://` address. */
export type FetchJson = (url: string, signal: AbortSignal) => Promise<unknown>;

/** A request over HTTP that may change something. */
export interface JsonRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly url: string;
  /** Sent as JSON; undefined for nothing. */
  readonly body?: unknown;
  /**
   * Requests with the same signal should share one connection, so that they reach the same server behind a load
   * balancer. The connection is closed when the signal is aborted. If undefined, the request gets its own connection.
   */
  readonly connection?: AbortSignal | undefined;
  /** @internal Asks for bytes in place of JSON, and accepts this many. */
  readonly maxRawBytes?: number | undefined;
}

/** A server's response, successful or not. */
export interface JsonAnswer {
  readonly status: number;
  /** Undefined if the body is not JSON. */
  readonly body: unknown;
  /** @internal The body, if the request asked for bytes and got them. */
  readonly raw?: Uint8Array;
}

/**
 * Sends a request and resolves with the response. A rejection means that no response came, but the server may have
 * acted anyway.
 */
export type RequestJson = (request: JsonRequest, signal: AbortSignal) => Promise<JsonAnswer>;

/** The ports through which a client reaches time, randomness and the network. */
export interface ClientPorts {
  readonly clock: ClientClock;
  readonly random: ClientRandom;
  readonly connectSocket: ConnectSocket;
  readonly fetchJson: FetchJson;
  readonly requestJson: RequestJson;
}
