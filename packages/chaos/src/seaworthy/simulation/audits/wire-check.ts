import type { Socket, SocketHandlers } from '@seaworthy/client';
import {
  CommandReader,
  decodeWelcome,
  encodeWelcome,
  forEachItem,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  type Limits,
} from '@seaworthy/client/wire';

import type { StoreWorld } from '../store-world.ts';
import { assertAudit } from './properties.ts';

/** One open connection. */
interface Open {
  isWelcomed: boolean;
  readonly inFlight: Set<number>;
  readonly break: () => void;
}

/**
 * Stands between one client and its sockets. It announces `limits` instead of the server's limits, and checks that the
 * client obeys them.
 */
export class WireCheck {
  readonly #world: StoreWorld;
  readonly #limits: Limits;
  readonly #open = new Set<Open>();
  readonly #reader = new CommandReader();
  /** For each session in which the client has written, whether it wrote after {@link replaceCluster} was called. */
  readonly #sessions = new Map<number, boolean>();
  #isReplaced = false;
  #activeAtMs = 0;

  constructor(world: StoreWorld, limits: Limits) {
    this.#world = world;
    this.#limits = limits;
  }

  get connections(): number {
    return this.#open.size;
  }

  /** The number of connections on which the client waits for a welcome or an answer. */
  get waiting(): number {
    return [...this.#open].filter(({ isWelcomed, inFlight }) => !isWelcomed || inFlight.size > 0).length;
  }

  /** For how long the client has neither done anything nor waited for a server. */
  get idleMs(): number {
    return this.waiting > 0 ? 0 : this.#world.scheduler.nowMs - this.#activeAtMs;
  }

  noteActivity(): void {
    this.#activeAtMs = this.#world.scheduler.nowMs;
  }

  /** From now on, makes the servers appear to belong to a new cluster that was restored from the previous one. */
  replaceCluster(): void {
    this.#isReplaced = true;
    for (const open of [...this.#open]) if (this.#open.has(open)) open.break();
  }

  connect(handlers: SocketHandlers, connect: (handlers: SocketHandlers) => Socket): Socket {
    const open: Open = {
      isWelcomed: false,
      inFlight: new Set(),
      break: () => {
        socket.destroy();
        end(() => handlers.onClose(new Error('the cluster is gone')));
      },
    };
    this.#open.add(open);
    const end = (then: () => void): void => {
      this.#open.delete(open);
      this.noteActivity();
      then();
    };
    const socket = connect({
      onMessage: (message) => handlers.onMessage(this.#received(open, message as Uint8Array)),
      onClose: (reason) => end(() => handlers.onClose(reason)),
    });
    return {
      send: (frame, onSent) => {
        if (frame[0] === FRAME_REQUESTS) this.#world.check(() => this.#sent(open, frame));
        socket.send(frame, onSent);
      },
      close: () => end(() => socket.close()),
      destroy: () => end(() => socket.destroy()),
    };
  }

  #received(open: Open, frame: Uint8Array): Uint8Array {
    this.noteActivity();
    if (frame[0] === FRAME_REPLIES) forEachItem(frame, (id) => open.inFlight.delete(id));
    if (open.isWelcomed) return frame;
    open.isWelcomed = true;
    const successor = this.#isReplaced && { identity: 'successor', floor: 1 };
    return encodeWelcome({ ...decodeWelcome(frame), limits: this.#limits, ...successor });
  }

  #sent({ inFlight }: Open, frame: Uint8Array): void {
    const before = inFlight.size;
    const sequences = new Map<number, number>();
    forEachItem(frame, (id, start, end) => {
      const { session, sequence, floor } = this.#reader.read(frame, undefined, start, end);
      assertAudit(
        session === 0 || (floor <= sequence && sequence > (sequences.get(session) ?? 0)),
        'client-limits',
        () => `a client sends write ${sequence} with floor ${floor} after write ${sequences.get(session)}`,
      );
      assertAudit(
        session === 0 || (this.#sessions.get(session) ?? this.#isReplaced) === this.#isReplaced,
        'client-limits',
        () => `a client uses session ${session} in the successor of its cluster`,
      );
      this.#sessions.set(session, this.#isReplaced);
      sequences.set(session, sequence);
      inFlight.add(id);
    });
    assertAudit(
      inFlight.size > before &&
        inFlight.size <= this.#limits.inFlight &&
        frame.length <= this.#limits.frameBytes,
      'client-limits',
      () =>
        `a client sends ${inFlight.size - before} requests in ${frame.length} bytes, while ${before} are open`,
    );
  }
}
