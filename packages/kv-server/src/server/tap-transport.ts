import type { Message, NodeId, Transport } from '@seaworthy/core';

/** Wraps a transport so that `onSend` sees every message sent, and `onReceive` may replace each that arrives. */
export function tapTransport(
  transport: Transport,
  onSend: (to: NodeId, message: Message) => void,
  onReceive: (message: Message) => Message,
): Transport {
  return {
    start: (handler) =>
      transport.start({
        ...handler,
        onMessage: (from, message) => handler.onMessage(from, onReceive(message)),
      }),
    send: (to, message) => {
      transport.send(to, message);
      onSend(to, message);
    },
    canSend: (to, type) => transport.canSend?.(to, type) ?? false,
    sendSnapshot: (to, offer, read) => transport.sendSnapshot(to, offer, read),
    setPeers: (peers) => transport.setPeers(peers),
    peerFacts: (peer) => transport.peerFacts(peer),
    close: () => transport.close(),
  };
}
