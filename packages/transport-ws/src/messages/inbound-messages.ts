import type { NodeId, TransportHandler } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';

import { badFrame } from '../codec/bytes.ts';
import { decodeMessages, openFrame } from '../codec/frame.ts';
import type { Pipe } from '../connection/pipe.ts';

/** Handles the control frames of a peer. */
export interface ControlHandler {
  onNotice(body: Uint8Array): void;
  onRedial(): void;
}

/** Passes every message that arrives on `pipe` to `handler`, with `from` as the sender. */
export function receiveMessages(
  pipe: Pipe,
  from: NodeId,
  handler: TransportHandler,
  control: ControlHandler,
): void {
  pipe.onFrame = (frame) => {
    // The frame needs memory of its own, because the log keeps the entries as views of the frame.
    const { kind, body } = openFrame(owned(frame));
    if (kind === 'keepalive') return;
    if (kind === 'redial') return control.onRedial();
    if (kind === 'notice') return control.onNotice(body);
    if (kind !== 'messages') throw badFrame(`expected a messages frame, got ${kind}`);
    for (const message of decodeMessages(body)) {
      // The handler may close the transport while it handles any message.
      if (pipe.open) handler.onMessage(from, message);
    }
  };
}
