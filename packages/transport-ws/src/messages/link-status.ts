import type { NodeId } from '@seaworthy/core';

/** The state of the link to one peer. */
export interface LinkStatus {
  readonly peer: NodeId;
  /** The address in use, which is one of the peer's known addresses. */
  readonly address: string;
  /**
   * `open`: messages can be sent. `dialling`: a connection is being opened. `waiting`: the link is pausing before the
   * next attempt.
   */
  readonly state: 'open' | 'dialling' | 'waiting';
  /** The number of bytes that are still queued for sending. */
  readonly queuedBytes: number;
  /** The number of messages sent since the start. */
  readonly messagesSent: number;
  /** The messages dropped since the start, because there was no connection or its queue was full. */
  readonly messagesDropped: number;
}
