import type {
  Message,
  NodeId,
  PeerFacts,
  ReadSnapshot,
  SnapshotOffer,
  Transport,
  TransportHandler,
} from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';

import { TransportError } from '../errors.ts';
import type { PeerHooks, PeerRejection } from '../hooks.ts';

/** The options for a transport with an address and hooks. */
export interface MemoryTransportOptions extends Partial<Omit<PeerHooks, 'facts'>> {
  /**
   * The address at which the transport receives questions, as `host:port`. Only one transport at a time can be open at
   * an address.
   */
  readonly address: string;
  /** The facts to send in a handshake. If this is a function, it is called for each handshake. */
  readonly facts?: PeerFacts | PeerHooks['facts'];
  /**
   * If this is set, the transport refuses all nodes except these and the members that `setPeers` names. By default, it
   * refuses no node.
   */
  readonly knows?: readonly NodeId[];
  /**
   * Whether the transport's process is running. A paused process takes no part in handshakes, and judges no peers.
   * Default: always true.
   */
  readonly isAwake?: () => boolean;
}

/** @internal The calls that a transport makes to its network. */
export interface MemoryNetworkPort {
  open(transport: MemoryTransport): void;
  /** Called when `transport` is created or renamed. */
  named(transport: MemoryTransport): void;
  join(transport: MemoryTransport): void;
  leave(transport: MemoryTransport): void;
  /** Called when the set of peers that `transport` knows has changed. */
  peersChanged(transport: MemoryTransport): void;
  send(from: MemoryTransport, to: NodeId, message: Message): void;
  sendSnapshot(from: MemoryTransport, to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void>;
  notify(from: MemoryTransport, to: NodeId, question: unknown): boolean;
  ask(from: MemoryTransport, address: string, question: unknown, timeoutMs?: number): Promise<unknown>;
}

/** One node's transport in a `MemoryNetwork`. */
export class MemoryTransport implements Transport {
  /** @internal The id with which the transport was created. The network identifies the transport's links by this id. */
  readonly place: NodeId;
  /** @internal */
  readonly isAwake: () => boolean;
  /** @internal Null if the transport cannot be asked questions. */
  readonly address: string | null;
  /** @internal Null if the transport answers no questions. */
  readonly answer: PeerHooks['answer'] | null;
  readonly #network: MemoryNetworkPort;
  readonly #facts: () => PeerFacts;
  readonly #judge: PeerHooks['judge'] | null;
  readonly #onObjection: PeerHooks['onObjection'];
  /** The peers from `knows` and `setPeer`. Null if the transport knows every node. */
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

  /** @internal Whether the transport has been started and is not closed. */
  get isStarted(): boolean {
    return this.handler !== null;
  }

  /** @internal The handler of incoming data. Null before the transport is started, and after it is closed. */
  get handler(): TransportHandler | null {
    return this.#closed ? null : this.#handler;
  }

  /** @internal Receives the handshake of `peer`. Returns the judge's objection, if any. */
  meet(peer: MemoryTransport): PeerRejection | null {
    const { id, facts, address } = peer;
    const objection = this.#judge?.(id, facts) ?? null;
    this.#verdicts.set(peer, objection);
    if (objection === null) this.#known.set(id, { facts, address });
    return objection;
  }

  /**
   * @internal Makes the admitted `peer` the holder of the only connection that this node keeps for its id. Returns the
   * transport that held the connection before, if any.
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

  /**
   * @internal Whether messages from `peer` are accepted. Without a judge, they are accepted even before the handshake.
   */
  admits(peer: MemoryTransport): boolean {
    return this.#judge === null || this.#verdicts.get(peer) === null;
  }

  /** @internal The judge of `peer` refused this node. */
  hearObjection(peer: NodeId, objection: PeerRejection): void {
    if (this.handler !== null) this.#onObjection(peer, objection);
  }

  /** @internal Whether `peer` was given to the constructor, or is currently a member. */
  knows(peer: NodeId): boolean {
    return this.#given === null || this.#given.has(peer) || this.#told.has(peer);
  }

  /** Opens the transport, so that it can answer and ask questions. Fails with `listen_failed` or `closed`. */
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
   * Changes the transport's id, which is possible only before {@link start}. The transport keeps the links of the id
   * with which it was created, so a second process can take the id of another process and still have separate links.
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

  /** All nodes of a network in memory run the same release. */
  canSend(): boolean {
    return true;
  }

  async sendSnapshot(to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void> {
    if (this.handler === null)
      throw new TransportError('closed', `${this.id} is not started or closed already`);
    if (to === this.id || !this.knows(to))
      throw new TransportError('unknown_node', `${to} is not a peer of ${this.id}`, { peer: to });
    await this.#network.sendSnapshot(this, to, offer, read);
  }

  /** Adds a peer that remains a peer until {@link removePeer} is called, whether or not it is a member. */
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

  /**
   * Sets the members. Nodes in this network are reached by their id, so the addresses are kept only for callers that
   * ask for them.
   */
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

  /** @internal The address of `peer` from the configuration, or else from {@link setPeer}. */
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
