import type { NodeId, Transport } from '@seaworthy/core';
import { doubling, Histogram } from '@seaworthy/replica/internal';
import type { WebSocketTransport } from '@seaworthy/transport-ws';

const ROUND_TRIP_BOUNDS = doubling(0.0001, 16);

interface Traffic {
  sentBytes: number;
  receivedBytes: number;
  readonly roundTrips: Histogram;
}

/** The traffic with one node since it became a peer. */
export interface PeerTraffic extends Readonly<Traffic> {
  readonly peer: NodeId;
  readonly messagesDropped: number;
}

/** Counts the traffic with each peer. */
export class PeerMeter {
  readonly #traffic = new Map<NodeId, Traffic>();
  #transport: WebSocketTransport | null = null;

  /**
   * Starts counting the traffic of a transport. Nothing is counted for a custom transport, because it does not report
   * its traffic.
   */
  attach(transport: Transport): void {
    if (!('observeTraffic' in transport)) return;
    this.#transport = transport as WebSocketTransport;
    this.#transport.observeTraffic((peer) => {
      const traffic = this.#trafficOf(peer);
      return {
        onSent: (bytes) => void (traffic.sentBytes += bytes),
        onReceived: (bytes) => void (traffic.receivedBytes += bytes),
        onRoundTrip: (ms) => traffic.roundTrips.observe(ms),
      };
    });
  }

  /** The traffic of the current peers only, so that the time series of a removed member disappear. */
  get peers(): readonly PeerTraffic[] {
    const links = this.#transport?.links() ?? [];
    return links.map(({ peer, messagesDropped }) => ({ ...this.#trafficOf(peer), peer, messagesDropped }));
  }

  #trafficOf(peer: NodeId): Traffic {
    let traffic = this.#traffic.get(peer);
    if (traffic === undefined) {
      traffic = { sentBytes: 0, receivedBytes: 0, roundTrips: new Histogram(ROUND_TRIP_BOUNDS) };
      this.#traffic.set(peer, traffic);
    }
    return traffic;
  }
}
