import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

import { traceIn, type TraceContext } from '@seaworthy/client/wire';

import { creditOf, type ClientCredit } from '../../admission/client-credit.ts';

/** Who sends requests, by what it says and shows of itself. Nothing of it is believed before it was looked at. */
export interface Caller {
  readonly door: 'http' | 'websocket' | 'lines' | 'grpc';
  /** Address and port. */
  readonly from: string;
  /** What the header `Authorization` of HTTP says. */
  readonly authorization?: string | undefined;
  /** In the place of `authorization`, which cannot hold a name with a colon. */
  readonly credentials?: readonly [user: string, password: string];
  /** Where its request belongs in a trace that somebody records. */
  readonly trace?: TraceContext | undefined;
  /** The common name in a certificate that an authority of ours has signed. */
  readonly certificate?: string | undefined;
  /** Whether a login that has expired still counts, as it does for the watches and lease renewals of etcd's clients. */
  readonly outlivesLogin?: boolean;
  /** How it uses its connection. */
  readonly credit?: ClientCredit;
}

/** Whoever sent a request of HTTP. */
export function callerOf({ headers, socket }: IncomingMessage, door: Caller['door'] = 'http'): Caller {
  const trace = traceIn(headers['traceparent'] as string | undefined);
  return { ...callerAt(socket, door), authorization: headers.authorization, trace };
}

/** Whoever is at the other end of a connection. */
export function callerAt(socket: Socket | TLSSocket, door: Caller['door']): Caller {
  const { remoteAddress = '', remotePort = 0 } = socket;
  return {
    door,
    from: `${remoteAddress}:${remotePort}`,
    certificate: certificateOf(socket),
    credit: creditOf(socket),
  };
}

/** The address of a visitor, without the port. */
export function addressOf({ from }: Caller): string {
  return from.slice(0, Math.max(0, from.lastIndexOf(':')));
}

/** Clients of etcd send a token without saying that it is one. */
export function withScheme(authorization: string): string {
  return authorization === '' || /^(?:basic|bearer) /i.test(authorization)
    ? authorization
    : `Bearer ${authorization}`;
}

function certificateOf(socket: Socket | TLSSocket): string | undefined {
  if (!('authorized' in socket) || !socket.authorized) return undefined;
  const name = (socket.getPeerCertificate().subject as { readonly CN?: string | string[] } | undefined)?.CN;
  // One with several names would be known by the one that suits it.
  return typeof name === 'string' ? name : undefined;
}
