import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

import { traceIn, type TraceContext } from '@seaworthy/client/wire';

import { creditOf, type ClientCredit } from '../../admission/client-credit.ts';
import { outputOf, type OutputAccount } from '../../admission/output-account.ts';
import { remoteOf } from '../../util/remote-address.ts';

/**
 * The client behind a request, with the credentials that it presents. They are unverified until
 * authentication.
 */
export interface Caller {
  /** The API that received the request. */
  readonly door: 'http' | 'websocket' | 'lines' | 'grpc';
  /** Address and port. */
  readonly from: string;
  /** The HTTP `Authorization` header. */
  readonly authorization?: string | undefined;
  /** An alternative to `authorization`, which cannot hold a user name that contains a colon. */
  readonly credentials?: readonly [user: string, password: string];
  /** The trace context that the client sent. */
  readonly trace?: TraceContext | undefined;
  /** The common name of a client certificate signed by a trusted authority. */
  readonly certificate?: string | undefined;
  /** Whether an expired login is still accepted, as it is for the watches and lease renewals of etcd's clients. */
  readonly outlivesLogin?: boolean;
  /** The connection's credit, which is used to distinguish light clients from bulk clients. */
  readonly credit?: ClientCredit;
  /** @internal Tracks the bytes that have not yet been sent on the connection. */
  readonly output?: OutputAccount | undefined;
}

const ofOtherOrigins = new WeakSet<IncomingMessage>();

/** Records that a request comes from a web page of another origin, which the operator has allowed. */
export function markOtherOrigin(request: IncomingMessage): void {
  ofOtherOrigins.add(request);
}

export function isOfAllowedOrigin(request: IncomingMessage): boolean {
  return ofOtherOrigins.has(request);
}

/** The caller of an HTTP request. */
export function callerOf(request: IncomingMessage, door: Caller['door'] = 'http'): Caller {
  const { headers, socket } = request;
  const trace = traceIn(headers['traceparent'] as string | undefined);
  const caller = { ...callerAt(socket, door), authorization: headers.authorization, trace };
  // Ignore the certificate if the request comes from a page of another origin, because a browser presents its user's
  // certificate on behalf of any page.
  return isOfAllowedOrigin(request) ? { ...caller, certificate: undefined } : caller;
}

/** The caller at the other end of a connection. */
export function callerAt(socket: Socket | TLSSocket, door: Caller['door']): Caller {
  return {
    door,
    from: remoteOf(socket),
    certificate: certificateOf(socket),
    credit: creditOf(socket),
    output: outputOf(socket),
  };
}

/** The caller's address, without the port. */
export function addressOf({ from }: Caller): string {
  return from.slice(0, Math.max(0, from.lastIndexOf(':')));
}

/** Adds `Bearer` to a bare token, which is how etcd clients send one. */
export function withScheme(authorization: string): string {
  return authorization === '' || /^(?:basic|bearer) /i.test(authorization)
    ? authorization
    : `Bearer ${authorization}`;
}

function certificateOf(socket: Socket | TLSSocket): string | undefined {
  if (!('authorized' in socket) || !socket.authorized) return undefined;
  const name = (socket.getPeerCertificate().subject as { readonly CN?: string | string[] } | undefined)?.CN;
  // A certificate with several common names is ambiguous, and identifies no user.
  return typeof name === 'string' ? name : undefined;
}
