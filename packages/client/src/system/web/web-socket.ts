import { messageOf, SeaworthyError } from '../../errors.ts';
import { authorizationProtocol, NATIVE_PROTOCOL, PARTS_PROTOCOL } from '../../wire/index.ts';
import type { Cancel, ClientClock, ConnectSocket, Socket, SocketHandlers } from '../ports.ts';
import type { Security } from '../security.ts';

/** The part of the standard WebSocket that is used here, as every platform provides it. */
interface StandardWebSocket {
  binaryType: string;
  readonly readyState: number;
  /** Some edge runtimes do not provide this count. */
  readonly bufferedAmount?: number;
  send(data: Uint8Array): void;
  close(): void;
  addEventListener(type: 'message', listener: (event: { data: ArrayBuffer | string }) => void): void;
  addEventListener(type: 'close', listener: (event: { code: number }) => void): void;
  addEventListener(type: 'open' | 'error', listener: () => void): void;
}

interface WebGlobals {
  readonly WebSocket?: new (url: string, protocols: string[]) => StandardWebSocket;
  readonly location?: { readonly origin: string };
}

const OPEN = 1;
/** A standard WebSocket does not report that it has drained, so one that holds more than this is polled. */
const MAX_BUFFERED_BYTES = 1_048_576;
const POLL_MS = 10;
const DECLINE_TIMEOUT_MS = 10_000;

/** Opens the platform's WebSockets. They take no headers, so credentials travel as a sub-protocol. */
export function webSockets(clock: ClientClock, { tls, headers: { authorization } }: Security): ConnectSocket {
  if ((tls.ca ?? tls.cert) !== undefined) {
    const text = 'tls.ca, tls.cert and tls.key need Node.js; here, use an https:// endpoint and a token';
    throw new SeaworthyError('unsupported', text);
  }
  const { WebSocket } = globalThis as WebGlobals;
  if (WebSocket === undefined)
    throw new SeaworthyError('unsupported', 'this platform has no WebSocket; bundle the client for Node.js');
  const protocols = [NATIVE_PROTOCOL, PARTS_PROTOCOL];
  if (authorization !== undefined) protocols.push(authorizationProtocol(authorization));
  return (url, handlers) => {
    try {
      return adapt(new WebSocket(url, protocols), handlers, clock, () => declineCertificate(url));
    } catch (error) {
      // For example, a page that was loaded over TLS may not open an unencrypted connection.
      return failed(new Error(messageOf(error), { cause: error }), handlers, clock);
    }
  };
}

/**
 * Chromium cancels a WebSocket whose server asks for a client certificate, unless an earlier request has decided which
 * certificate to present. A node with `ca.crt` asks for one. This request makes Chromium decide to present no
 * certificate, so that the next attempt succeeds.
 */
function declineCertificate(url: string): void {
  if ((globalThis as WebGlobals).location === undefined || !url.startsWith('wss:')) return;
  const signal = AbortSignal.timeout(DECLINE_TIMEOUT_MS);
  const options = { mode: 'no-cors', credentials: 'omit', signal } as const;
  fetch(new URL('/livez', url.replace('wss:', 'https:')), options).catch(() => undefined);
}

function adapt(
  socket: StandardWebSocket,
  handlers: SocketHandlers,
  clock: ClientClock,
  onRefused: () => void,
): Socket {
  const unsent: (() => void)[] = [];
  let cancelPoll: Cancel | undefined;
  let wasOpen = false;
  let silent = false;
  const poll = (): void => {
    if (silent) return;
    if ((socket.bufferedAmount ?? 0) > MAX_BUFFERED_BYTES) cancelPoll = clock.schedule(POLL_MS, poll);
    else for (const onSent of unsent.splice(0)) onSent();
  };
  const close = (): void => {
    if (silent) return;
    silent = true;
    cancelPoll?.();
    socket.close();
  };
  const fail = (reason: string): void => {
    if (silent) return;
    close();
    if (!wasOpen) onRefused();
    handlers.onClose(new Error(wasOpen ? reason : whyNotOpened()));
  };
  socket.binaryType = 'arraybuffer';
  socket.addEventListener('open', () => (wasOpen = true));
  socket.addEventListener('message', ({ data }) => {
    if (!silent) handlers.onMessage(typeof data === 'string' ? data : new Uint8Array(data));
  });
  socket.addEventListener('error', () => fail('the connection broke'));
  socket.addEventListener('close', ({ code }) => fail(`the server closed the connection (code ${code})`));
  return {
    send: (frame, onSent) => {
      if (socket.readyState === OPEN) socket.send(frame);
      if (unsent.push(onSent) === 1) clock.defer(poll);
    },
    close,
    destroy: close,
  };
}

/** A browser does not tell a page why a handshake failed. */
function whyNotOpened(): string {
  const { location } = globalThis as WebGlobals;
  const text = 'no WebSocket could be opened';
  if (location === undefined) return text;
  return `${text}; if the server is running, check that its --allowed-origins has ${location.origin}`;
}

function failed(error: Error, handlers: SocketHandlers, clock: ClientClock): Socket {
  const cancel = clock.schedule(0, () => handlers.onClose(error));
  return { send: () => undefined, close: cancel, destroy: cancel };
}
