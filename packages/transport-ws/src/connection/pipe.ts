import type { TransportError } from '../errors.ts';

/**
 * A connection between two nodes after the handshake. It carries frames in both directions, in order, until it ends.
 */
export interface Pipe {
  /** What to do with each frame. May throw a {@link TransportError}, which ends the pipe. */
  onFrame: (frame: Uint8Array) => void;
  /** Resolves with the first reason for the end of the pipe, once no more frames can arrive. Never rejects. */
  readonly ended: Promise<TransportError>;
  /** Whether frames can be sent. */
  readonly open: boolean;
  /** Sends one frame. Does nothing if the pipe is not open. */
  send(frame: Uint8Array): void;
  /** Ends the pipe. The other side is told the `reason` if it is still listening. */
  fail(reason: TransportError): void;
}
