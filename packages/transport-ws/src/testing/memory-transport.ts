import {
  isNodeId,
  type Message,
  type NodeId,
  type PeerFacts,
  type ReadSnapshot,
  type SnapshotOffer,
  type Transport,
  type TransportHandler,
} from '@seaworthy/core';

import { TransportError } from '../errors.ts';
import type { PeerHooks, PeerRejection } from '../hooks.ts';

/** The options for a transport with an address and hooks. */
export interface MemoryTransportOptions extends Partial<Omit<PeerHooks, 'facts'>> {
  /** Where questions reach it, as `host:port`. Only one transport at a time can be open there. */
  readonly address: string;
  /** A function is called for each handshake. */
  readonly facts?: PeerFacts | PeerHooks['facts'];
  /** It refuses all but these and the members that `setPeers` names. Default: it refuses no node. */
  readonly knows?: readonly NodeId[];
  /**
   * Whether the transport's process is running. A paused process takes no part in handshakes, and judges no peers.
   * Default: always true.
   */
  readonly isAwake?: () => boolean;
}

/** @internal What a transport asks of the network it belongs to. */
export interface MemoryNetworkPort {
  open(transport: MemoryTransport): void;
  /** `transport` has an id now. */
  named(transport: MemoryTransport): void;
  join(transport: MemoryTransport): void;
  leave(transport: MemoryTransport): void;
  /** `transport` knows others than before. */
  peersChanged(transport: MemoryTransport): void;
  send(from: MemoryTransport, to: NodeId, message: Message): void;
  sendSnapshot(from: MemoryTransport, to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void>;
  notify(from: MemoryTransport, to: NodeId, question: unknown): boolean;
  ask(from: MemoryTransport, address: string, question: unknown, timeoutMs?: number): Promise<unknown>;
}

/** One node's place in a `MemoryNetwork`. */
export class MemoryTransport implements Transport {
  /** @internal The id that it was made with, by which the network knows its links. */
  readonly place: NodeId;
  /** @internal */
  readonly isAwake: () => boolean;
  /** @internal Null where it cannot be asked. */
  readonly address: string | null;
  /** @internal Null where it answers no questions. */
  readonly answer: PeerHooks['answer'] | null;
  readonly #network: MemoryNetworkPort;
  readonly #facts: () => PeerFacts;
  readonly #judge: PeerHooks['judge'] | null;
  readonly #onObjection: PeerHooks['onObjection'];
  /** Null where every node is known. */
  readonly #given: Map<NodeId, string | null> | null;
  #id: NodeId;
  #told: ReadonlyMap<NodeId, string | null> = new Map();
  readonly #known = new Map<NodeId, { readonly facts: PeerFacts; readonly address: string | null }>();
  /** The judge's verdict on each transport that has completed a handshake. */
  readonly #verdicts = new WeakMap<MemoryTransport, PeerRejection | null>();
  /** The transport that was admitted last under each id. */
  readonly #admitted = new Map<NodeId, MemoryTransport>();
  #handler: TransportHandler | null = null;
  #isOpen = false;
  #closed = false;

  /** @internal Use `MemoryNetwork.transport`. */
  constructor(
    network: MemoryNetworkPort,
    id: NodeId,
    options: Omit<MemoryTransportOptions, 'address'> & { readonly address: string | null },
  ) {
    const {
      address,
      facts = {},
      judge = null,
      onObjection = () => undefined,
      answer = null,
      knows,
      isAwake = () => true,
    } = options;
    this.#network = network;
    this.#id = id;
    this.place = id;
    this.isAwake = isAwake;
    this.address = address;
    this.answer = answer;
    const fixed = typeof facts === 'function' ? null : Object.freeze({ ...facts });
    this.#facts = typeof facts === 'function' ? () => Object.freeze({ ...facts() }) : () => fixed ?? {};
    this.#judge = judge;
    this.#onObjection = onObjection;
    this.#given = knows === undefined ? null : new Map(knows.map((peer) => [peer, null]));
    network.named(this);
  }

  get id(): NodeId {
    return this.#id;
  }

  /** The facts that the transport would send in a handshake now. */
  get facts(): PeerFacts {
    return this.#facts();
  }

  /** @internal Whether it takes part. */
  get isStarted(): boolean {
    return this.handler !== null;
  }

  /** @internal Where what arrives goes; null before the start and after the end. */
  get handler(): TransportHandler | null {
    return this.#closed ? null : this.#handler;
  }

  /** Notes what `peer` tells of itself; programs of the first release may do so themselves. */
  learn(peer: NodeId, facts: PeerFacts): void {
    this.#known.set(peer, { facts, address: this.#known.get(peer)?.address ?? null });
  }

  /** @internal Takes the handshake of `peer`. Returns the judge's objection, if any. */
  meet(peer: MemoryTransport): PeerRejection | null {
    const { id, facts, address } = peer;
    const objection = this.#judge?.(id, facts) ?? null;
    this.#verdicts.set(peer, objection);
    if (objection === null) this.#known.set(id, { facts, address });
    return objection;
  }

  /**
   * @internal A node has one connection per id. Returns the transport whose connection the admitted `peer` has
   * replaced.
   */
  supersede(peer: MemoryTransport): MemoryTransport | null {
    const older = this.#admitted.get(peer.id);
    this.#admitted.set(peer.id, peer);
    if (older === undefined || older === peer || !older.isStarted) return null;
    this.part(older);
    return older;
  }

  /** @internal The connections between the two transports are gone, so they need a new handshake. */
  part(peer: MemoryTransport): void {
    this.#verdicts.delete(peer);
  }

  /** @internal The objection to `peer`: null if there is none, and `undefined` before its handshake. */
  objectionTo(peer: MemoryTransport): PeerRejection | null | undefined {
    return this.#verdicts.get(peer);
  }

  /** @internal Whether messages of `peer` may pass. Without a judge they need not wait for its introduction. */
  admits(peer: MemoryTransport): boolean {
    return this.#judge === null || this.#verdicts.get(peer) === null;
  }

  /** @internal The judge of `peer` refused this node. */
  hearObjection(peer: NodeId, objection: PeerRejection): void {
    if (this.handler !== null) this.#onObjection(peer, objection);
  }

  /** @internal Whether `peer` was given at the construction, or is a member now. */
  knows(peer: NodeId): boolean {
    return this.#given === null || this.#given.has(peer) || this.#told.has(peer);
  }

  /** Answers questions from now on, and may ask them. Fails with `listen_failed` or `closed`. */
  async open(): Promise<void> {
    if (this.#closed) throw this.#notOpen();
    if (!this.#isOpen) this.#network.open(this);
    this.#isOpen = true;
  }

  async start(handler: TransportHandler): Promise<void> {
    if (this.#handler !== null || this.#closed)
      throw new TransportError('closed', 'a transport can be started only once');
    if (!this.#isOpen) this.#network.open(this);
    this.#isOpen = true;
    this.#network.join(this);
    this.#handler = handler;
  }

  /**
   * Takes another id, before {@link start}. The links stay those of the id that it was made with, so that a second process may take
   * the id of a first one.
   */
  rename(id: NodeId): void {
    if (this.#handler !== null)
      throw new TransportError('closed', 'the id of a started transport cannot be changed');
    if (!isNodeId(id))
      throw new TransportError('invalid_argument', `expected a node id, got ${JSON.stringify(id)}`);
    this.#id = id;
    this.#given?.delete(id);
    this.#network.named(this);
  }

  /** Asks the transport that is open at `address`, as the transport over sockets does. */
  async ask(address: string, question: unknown, timeoutMs?: number): Promise<unknown> {
    if (!this.#isOpen || this.#closed) throw this.#notOpen();
    return this.#network.ask(this, address, question, timeoutMs);
  }

  /** @internal Sends a question that needs no answer on the link to a peer, as the transport over sockets does. */
  notify(to: NodeId, question: unknown): boolean {
    return this.isStarted && this.knows(to) && this.#network.notify(this, to, question);
  }

  send(to: NodeId, message: Message): void {
    if (this.handler !== null && to !== this.id && this.knows(to)) this.#network.send(this, to, message);
  }

  async sendSnapshot(to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void> {
    if (this.handler === null)
      throw new TransportError('closed', `${this.id} is not started or closed already`);
    if (to === this.id || !this.knows(to))
      throw new TransportError('unknown_node', `${to} is not a peer of ${this.id}`, { peer: to });
    await this.#network.sendSnapshot(this, to, offer, read);
  }

  /** Adds a peer that stays one whether it is a member or not, until {@link removePeer}. */
  setPeer(peer: NodeId, address: string): void {
    if (this.#given === null || peer === this.#id) return; // Every node is known anyhow.
    const isNew = !this.knows(peer);
    this.#given.set(peer, address);
    if (isNew) this.#changePeers();
  }

  removePeer(peer: NodeId): void {
    if (this.#given === null) return;
    this.#given.delete(peer);
    this.#told = new Map([...this.#told].filter(([id]) => id !== peer));
    this.#changePeers();
  }

  /** Every node that is part of the network is reached by name; addresses are only told to those who ask for them. */
  setPeers(peers: ReadonlyMap<NodeId, string | null>): void {
    const before = this.#told;
    this.#told = new Map(peers);
    const isSame = before.size === peers.size && [...before.keys()].every((peer) => peers.has(peer));
    if (this.#given !== null && !isSame) this.#changePeers();
  }

  #changePeers(): void {
    for (const peer of this.#known.keys()) if (!this.knows(peer)) this.#known.delete(peer);
    if (this.handler !== null) this.#network.peersChanged(this);
  }

  /** The address that `peer` reported in its last handshake, or else its configured address; null if none is known. */
  addressOf(peer: NodeId): string | null {
    return this.#known.get(peer)?.address ?? this.toldAddressOf(peer);
  }

  /** @internal Where the configuration says that `peer` is, or else {@link setPeer}. */
  toldAddressOf(peer: NodeId): string | null {
    return this.#told.get(peer) ?? this.#given?.get(peer) ?? null;
  }

  peerFacts(peer: NodeId): PeerFacts | undefined {
    return this.#known.get(peer)?.facts;
  }

  close(): Promise<void> {
    if (!this.#closed) this.#network.leave(this);
    this.#closed = true;
    return Promise.resolve();
  }

  #notOpen(): TransportError {
    return new TransportError('closed', `${this.id} is not open`);
  }
}
