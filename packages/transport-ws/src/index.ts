/**
 * Raft peers over WebSocket: an implementation of `@seaworthy/core`'s `Transport`, and its message format.
 *
 * @packageDocumentation
 */
export { formatAddress, type HostAndPort } from './address.ts';
export type { TransportTls } from './connection/tls.ts';
export { TransportError, type TransportErrorCode } from './errors.ts';
export type { PeerHooks, PeerRejection } from './hooks.ts';
export { DEFAULT_TRANSPORT_LIMITS, type TransportLimits } from './limits.ts';
export type { LinkStatus } from './messages/link-status.ts';
export type { PeerAddresses, WebSocketTransportOptions } from './options.ts';
export type { TrafficObserver } from './traffic-observer.ts';
export { createWebSocketTransport, type WebSocketTransport } from './web-socket-transport.ts';
