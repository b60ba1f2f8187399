// The order of these two imports matters.
import { removeGlobalRequire } from './global-require.ts';
import { WebSocket, type ClientOptions, type RawData } from 'ws';

import { SeaworthyError } from '../../errors.ts';
import { NATIVE_PROTOCOL, PARTS_PROTOCOL } from '../../wire/index.ts';
import type { Cancel, ClientClock, ConnectSocket, Socket, SocketHandlers } from '../ports.ts';
import type { Security } from '../security.ts';
import { connectOptions } from './connect-options.ts';
import { explainTls } from './explain-tls.ts';
import { tlsOptionsOf } from './tls-options.ts';

removeGlobalRequire();

/** The largest message that the client accepts from a server. One message may carry the answers to many reads. */
const MAX_MESSAGE_BYTES = 67_108_864;
/**
 * A server that does not answer the closing handshake within this many milliseconds is
 * disconnected.
 */
const CLOSE_MS = 500;
/** The server closes a connection that has been silent for 45 s. */
const PONG_MS = 10_000;
/** Bun's replacement for `ws` does not expose the stream underlying a WebSocket, just as a browser does not. */
const HAS_STREAM = process.versions['bun'] === undefined;

/** Opens WebSockets with `ws`. */
export function webSockets(clock: Pick<ClientClock, 'schedule'>, { tls, headers }: Security): ConnectSocket {
  const options = tlsOptionsOf(tls);
  // Bun replaces `ws` with its own module, and Bun 1.3 reads these options only from `tls`.
  const security = { ...options, tls: options, headers };
  const optionsFor = connectOptions(options);
  return (url, handlers) => {
    const ended = new AbortController();
    return connect(url, handlers, clock, { ...optionsFor(url, ended.signal), ...security }, ended);
  };
}

function connect(
  url: string,
  handlers: SocketHandlers,
  clock: Pick<ClientClock, 'schedule'>,
  options: ClientOptions,
  ended: AbortController,
): Socket {
  const socket = new WebSocket(url, HAS_STREAM ? NATIVE_PROTOCOL : [NATIVE_PROTOCOL, PARTS_PROTOCOL], {
    ...options,
    perMessageDeflate: false,
    followRedirects: false,
    maxPayload: MAX_MESSAGE_BYTES,
    // A mask keeps a page's script from choosing bytes on the wire (RFC 6455 §10.3). This client is
    // not a browser, and with a mask of zero neither side has to touch every byte.
    generateMask: (mask) => void mask.fill(0),
  });
  let silent = false;
  let failure: Error | undefined;
  socket.on('message', (data, isBinary) => {
    if (!silent) handlers.onMessage(isBinary ? bytesOf(data) : bytesToText(data));
  });
  const pongLater = delayedPongs(socket, clock);
  if (HAS_STREAM)
    watchBytes(socket, () => {
      if (silent) return;
      pongLater();
      handlers.onProgress?.();
    });
  // `ws` always closes after an error, and an error without a listener would end the process.
  socket.on('error', (error) => (failure ??= explain(explainTls(error))));
  socket.on('close', (code) => {
    ended.abort();
    if (silent) return;
    silent = true;
    handlers.onClose(failure ?? new Error(`the server closed the connection (code ${code})`));
  });
  return {
    send: (frame, onSent) => {
      socket.send(frame, { binary: true }, () => {
        onSent();
      });
    },
    close: () => {
      silent = true;
      const cancel = clock.schedule(CLOSE_MS, () => {
        socket.terminate();
      });
      socket.once('close', cancel);
      socket.close();
    },
    destroy: () => {
      silent = true;
      socket.terminate();
    },
  };
}

/** What to do about the HTTP status with which a node has refused a handshake. */
const ADVICE: Readonly<Record<string, string>> = {
  403: 'if the node refuses this host name, add the name to its --allowed-hosts',
  // A proxy has removed the header `Upgrade`, as nginx does by default.
  404: 'if this is a proxy, configure it to forward WebSocket upgrades',
};

function explain(cause: Error): Error {
  const status = /response: (\d+)$/.exec(cause.message)?.[1] ?? '';
  if (ADVICE[status] === undefined) return cause;
  const message = `${cause.message}; ${ADVICE[status]}`;
  return status === '403'
    ? new SeaworthyError('invalid_request', message, { cause })
    : new Error(message, { cause });
}

/**
 * The server's pings are delayed behind a long answer, so the client sends unsolicited pongs in the meantime (RFC 6455
 * §5.5.3).
 */
function delayedPongs(socket: WebSocket, clock: Pick<ClientClock, 'schedule'>): () => void {
  let cancel: Cancel | undefined;
  socket.once('close', () => cancel?.());
  return () => {
    cancel ??= clock.schedule(PONG_MS, () => {
      cancel = undefined;
      socket.pong();
    });
  };
}

/**
 * Calls `onProgress` when bytes arrive that do not complete a message. They are either part of a long message, or a
 * pong with which the server confirms the progress of an upload.
 */
function watchBytes(socket: WebSocket, onProgress: () => void): void {
  let isComplete = false;
  for (const event of ['message', 'ping']) socket.on(event, () => (isComplete = true));
  const onData = (): void => {
    if (!isComplete) onProgress();
    isComplete = false;
  };
  // The listener is added only once the socket is open, so that it runs after the listener of the WebSocket's parser.
  socket.once('upgrade', ({ socket: stream }) => socket.once('open', () => stream.on('data', onData)));
}

/**
 * Converts to a plain `Uint8Array`. The rest of the client relies on `slice` making a copy, and the `slice` of a
 * `Buffer` does not.
 */
function bytesOf(data: RawData): Uint8Array {
  if (Array.isArray(data)) return bytesOf(Buffer.concat(data));
  return data instanceof ArrayBuffer
    ? new Uint8Array(data)
    : new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
}

function bytesToText(data: RawData): string {
  return new TextDecoder().decode(bytesOf(data));
}
