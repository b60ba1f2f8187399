/** Measures one connection with a peer. Its functions are called for every frame, and must not throw. */
export interface TrafficObserver {
  /** A frame of messages or of a snapshot was sent. */
  readonly onSent: (bytes: number) => void;
  readonly onReceived: (bytes: number) => void;
  /** A ping on the connection that carries this node's messages was answered after `ms`. */
  readonly onRoundTrip?: (ms: number) => void;
}
