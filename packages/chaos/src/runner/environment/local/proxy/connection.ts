import type { Socket } from 'node:net';

/** One direction of a link. */
export interface Channel {
  /** Whether what is sent now arrives. */
  isOpen(): boolean;
  /** Bytes since the links were last cut or healed. */
  readonly carried: { arrived: number; lost: number };
  /** Called whenever something was lost. */
  onLoss?(): void;
}

/** `forward` leads from the dialling node to the dialled one. */
export interface Channels {
  readonly forward: Channel;
  readonly backward: Channel;
}

interface Direction {
  readonly from: Socket;
  readonly to: Socket;
  readonly channel: Channel;
  /** Bytes, or the end of the stream, were lost. */
  hasGap: boolean;
}

/**
 * Relays one TCP connection without looking at its bytes. What arrives is a prefix of what was sent: after a loss,
 * all that follows in that direction is lost too, as TCP delivers no stream with a gap in it.
 */
export class Connection {
  readonly #directions: readonly Direction[];

  constructor(dialling: Socket, dialled: Socket, channels: Channels, onClose: () => void) {
    this.#directions = [
      { from: dialling, to: dialled, channel: channels.forward, hasGap: false },
      { from: dialled, to: dialling, channel: channels.backward, hasGap: false },
    ];
    for (const direction of this.#directions) {
      relay(direction);
      direction.from.once('close', () => {
        if (dialling.destroyed && dialled.destroyed) onClose();
      });
    }
  }

  /**
   * A stream with a gap cannot continue after its link has healed, so the nodes must reconnect. A node that is still
   * behind another cut learns of the reset later.
   */
  resetIfHealed(): void {
    if (!this.#directions.some(({ hasGap, channel }) => hasGap && channel.isOpen())) return;
    for (const direction of this.#directions) {
      direction.hasGap = true;
      if (direction.channel.isOpen()) reset(direction.to);
    }
  }

  reset(): void {
    for (const { from } of this.#directions) reset(from);
  }
}

export function reset(socket: Socket): void {
  // Node 20 spins at its exit if a socket is reset while its shutdown is pending.
  if (socket.destroyed || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

function relay(direction: Direction): void {
  const { from, to, channel } = direction;
  const passes = (): boolean => {
    direction.hasGap ||= !channel.isOpen();
    return !direction.hasGap;
  };
  from.on('data', (chunk: Buffer) => {
    if (!passes()) {
      channel.carried.lost += chunk.length;
      channel.onLoss?.();
    } else if (to.writable) {
      channel.carried.arrived += chunk.length;
      if (!to.write(chunk)) from.pause();
    }
  });
  to.on('drain', () => from.resume());
  to.once('close', () => from.resume());
  from.once('end', () => {
    if (passes()) to.end();
  });
  from.once('close', (hadError) => {
    if (hadError && passes()) resetAfterWrites(to);
  });
  from.resume();
}

/** A reset must not overtake the bytes that were sent before it. */
export function resetAfterWrites(socket: Socket): void {
  if (socket.writableLength === 0) reset(socket);
  else if (socket.writableEnded) socket.once('finish', () => reset(socket));
  else socket.write('', () => reset(socket));
}
