import {
  createWebSocketTransport,
  DEFAULT_TRANSPORT_LIMITS,
  type TransportLimits,
  type WebSocketTransport,
} from '@seaworthy/transport-ws';

import type { Membership } from '../membership/membership.ts';
import { changesMembers } from '../membership/peer-requests.ts';
import { peerTimeoutsFor, type PeerTimeouts } from '../membership/peer-timeouts.ts';
import type { PeerHooks } from '../membership/peers.ts';
import type { Certificates } from '../tls/certificates.ts';
import { transportTls } from '../tls/credentials.ts';
import type { Remedies } from '../util/remedies.ts';
import type { MemberOptions } from './member-options.ts';

/** Creates the WebSocket transport to the other nodes. `certificates` is null if the connections are not encrypted. */
export function createPeerTransport(
  options: MemberOptions,
  hooks: PeerHooks | null,
  membership: Membership | null,
  certificates: Certificates | null,
  remedies: Remedies,
): WebSocketTransport {
  const { id, clusterId, listenPeers, secret, clock, random, peerTls, electionTimeoutMs, onWarning } =
    options;
  const mayAsk = (request: unknown): boolean => !changesMembers(request);
  const tls = peerTls && certificates && transportTls(certificates.current, peerTls);
  const transport = createWebSocketTransport({
    id,
    clusterId,
    listen: listenPeers,
    peers: {},
    limits: limitsFor(peerTimeoutsFor(electionTimeoutMs)),
    ...(secret === null ? {} : { secret }),
    ...(options.secretOptional === true ? { optionalSecret: { mayAsk } } : {}),
    ...(tls ? { tls } : {}),
    ...hooks,
    clock,
    random,
    onWarning: ({ code, message, peer }) => {
      // This is not worth a warning. Members routinely dial a missing peer before it has started, and this node does
      // the same.
      if (code === 'busy' && peer !== null) return membership?.onUnknownPeer(peer);
      const advice =
        code === 'timeout' ? `; if round trips to it are that slow, raise ${remedies.electionTimeout}` : '';
      onWarning({
        component: 'peers',
        code,
        message: peer === null ? message : `${peer}: ${message}${advice}`,
      });
    },
  });
  if (peerTls) certificates?.onRenewal((next) => transport.renewTls(transportTls(next, peerTls)));
  return transport;
}

/** The transport's `handshakeTimeoutMs` is also the default timeout of a peer request. */
function limitsFor({ requestMs, roundTripMs }: PeerTimeouts): Partial<TransportLimits> {
  const { maxSilentPings, pingIntervalMs } = DEFAULT_TRANSPORT_LIMITS;
  return {
    handshakeTimeoutMs: requestMs,
    maxSilentPings: Math.max(maxSilentPings, Math.ceil((4 * roundTripMs) / pingIntervalMs)),
  };
}
