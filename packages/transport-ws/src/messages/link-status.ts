import type { NodeId } from '@seaworthy/core';

/** The state of the link to one peer. */
export interface LinkStatus {
  readonly peer: NodeId;
  /** The address in use, out of all addresses at which the peer may be. */
  readonly address: string;
  /** `open`: messages can leave. `dialling`: a connection is being opened. `waiting`: pausing before the next attempt. */
  readonly state: 'open' | 'dialling' | 'waiting';
  /** Bytes that the connection has not taken yet. */
  readonly queuedBytes: number;
  /** Since the start. */
  readonly messagesSent: number;
  /** The messages dropped since the start, because there was no connection or its queue was full. */
  readonly messagesDropped: number;
}
