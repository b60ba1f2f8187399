import type { Message, NodeId, PeerFacts, TransportHandler } from '@seaworthy/core';
import type { PeerHooks } from '@seaworthy/transport-ws';
import type { MemoryNetwork, MemoryTransport } from '@seaworthy/transport-ws/testing';

import type { Moment } from '../plan.ts';
import type { EventLoop } from './event-loop.ts';

export interface PausableTransportOptions {
  readonly id: NodeId;
  /** The host's name in the simulated network. */
  readonly host: NodeId;
  readonly address: string;
  readonly hooks: PeerHooks | null;
  readonly network: MemoryNetwork;
  readonly loop: EventLoop;
  /** Called before the node sends a message that is a trigger point for faults. */
  readonly onMoment: (moment: Moment) => void;
}

/** For each message type, the trigger point that a node reaches by sending it. */
const MOMENT_OF: Readonly<Partial<Record<Message['type'], Moment>>> = {
  'append-request': 'append',
  'vote-response': 'vote',
  'timeout-now': 'transfer',
  'entries-request': 'repair',
};

/**
 * Routes all incoming traffic through the process's event loop, so that a paused or dead process receives
 * nothing.
 */
export class PausableTransport {
  readonly #transport: MemoryTransport;
  readonly #hooks: PeerHooks | null;
  readonly #loop: EventLoop;
  readonly #onMoment: (moment: Moment) => void;

  constructor({ id, host, address, hooks, network, loop, onMoment }: PausableTransportOptions) {
    this.#loop = loop;
    this.#onMoment = onMoment;
    this.#hooks = hooks;
    this.#transport = network.transport(host, {
      address,
      // As with the socket transport, unknown peers are refused.
      knows: [],
      isAwake: () => !loop.isPaused,
      ...(hooks === null ? {} : this.#guard(hooks)),
    });
    if (id !== host) this.#transport.rename(id);
  }

  #guard(hooks: PeerHooks): PeerHooks {
    return {
      facts: hooks.facts,
      judge: hooks.judge,
      onObjection: (peer, objection) => this.#loop.dispatch(peer, () => hooks.onObjection(peer, objection)),
      answer: (question, from) =>
        new Promise((resolve, reject) => {
          this.#loop.dispatch(from, () => void hooks.answer(question, from).then(resolve, reject));
        }),
    };
  }

  /** The member's id, once the server knows it. */
  get id(): NodeId {
    return this.#transport.id;
  }

  /** The facts that the server advertises to its peers. */
  get facts(): PeerFacts {
    return this.#hooks?.facts() ?? {};
  }

  open(): Promise<void> {
    return this.#transport.open();
  }

  start(handler: TransportHandler): Promise<void> {
    const loop = this.#loop;
    return this.#transport.start({
      onMessage: (from, message) => loop.dispatch(from, () => handler.onMessage(from, message)),
      onSnapshotOffer: (from, offer) =>
        new Promise((resolve, reject) => {
          loop.dispatch(from, () => void handler.onSnapshotOffer(from, offer).then(resolve, reject));
        }),
      onSnapshot: (from, offer, offset, chunks) =>
        new Promise((resolve, reject) => {
          loop.dispatch(
            from,
            () => void handler.onSnapshot(from, offer, offset, chunks).then(resolve, reject),
          );
        }),
      onUnreachable: (peer) => loop.dispatch(peer, () => handler.onUnreachable(peer)),
    });
  }

  rename(id: NodeId): void {
    this.#transport.rename(id);
  }

  async ask(address: string, question: unknown, timeoutMs?: number): Promise<unknown> {
    const response = this.#transport.ask(address, question, timeoutMs);
    await new Promise<void>((resolve) => {
      const onReply = (): void => this.#loop.dispatch(address, resolve);
      response.then(onReply, onReply);
    });
    return await response;
  }

  readonly notify: MemoryTransport['notify'] = (to, question) =>
    !this.#loop.isClosed && this.#transport.notify(to, question);

  readonly send: MemoryTransport['send'] = (to, message) => {
    const moment = MOMENT_OF[message.type];
    if (moment !== undefined && !this.#loop.isClosed) this.#onMoment(moment);
    if (!this.#loop.isClosed) this.#transport.send(to, message);
  };

  readonly canSend: MemoryTransport['canSend'] = () => this.#transport.canSend();

  readonly sendSnapshot: MemoryTransport['sendSnapshot'] = (to, offer, read) => {
    if (!this.#loop.isClosed) this.#onMoment('snapshot');
    return this.#transport.sendSnapshot(to, offer, read);
  };

  readonly setPeer: MemoryTransport['setPeer'] = (peer, address) => this.#transport.setPeer(peer, address);

  readonly removePeer: MemoryTransport['removePeer'] = (peer) => this.#transport.removePeer(peer);

  readonly setPeers: MemoryTransport['setPeers'] = (peers) => this.#transport.setPeers(peers);

  readonly peerFacts: MemoryTransport['peerFacts'] = (peer) => this.#transport.peerFacts(peer);

  readonly addressOf: MemoryTransport['addressOf'] = (peer) => this.#transport.addressOf(peer);

  close(): Promise<void> {
    return this.#transport.close();
  }
}
