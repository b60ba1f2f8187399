import {
  type Certificates,
  type Membership,
  type PeerHooks,
  transportTls,
} from '@seaworthy/replica/internal';
import { createWebSocketTransport, type WebSocketTransport } from '@seaworthy/transport-ws';

import type { CompleteOptions } from './server-options.ts';

/** WebSockets to the other nodes. `certificates`: null where they are not encrypted. */
export function createPeerTransport(
  { id, clusterId, listenPeers, secret, clock, random, peerTls, onWarning }: CompleteOptions,
  hooks: PeerHooks | null,
  membership: Membership | null,
  certificates: Certificates | null,
): WebSocketTransport {
  const tls = peerTls && certificates && transportTls(certificates.current, peerTls);
  const transport = createWebSocketTransport({
    id,
    clusterId,
    listen: listenPeers,
    peers: {},
    ...(secret === null ? {} : { secret }),
    ...(tls ? { tls } : {}),
    ...hooks,
    clock,
    random,
    onWarning: ({ code, message, peer }) => {
      // Not worth a warning: members dial a missing peer before it has started, and this node does the same.
      if (code === 'busy' && peer !== null) return membership?.onUnknownPeer(peer);
      onWarning({ component: 'peers', code, message: peer === null ? message : `${peer}: ${message}` });
    },
  });
  if (peerTls) certificates?.onRenewal((next) => transport.renewTls(transportTls(next, peerTls)));
  return transport;
}
