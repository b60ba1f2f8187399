import type {
  Message,
  NodeId,
  PeerFacts,
  ReadSnapshot,
  SnapshotOffer,
  Transport,
  TransportHandler,
} from '@seaworthy/core';
import { isNodeId, redactedJson, warningListener } from '@seaworthy/core/internal';

import { isAddress, parseAddress, type HostAndPort } from './address.ts';
import { admit, type Admission } from './connection/admission.ts';
import { answerFor, takeNotice } from './connection/answering.ts';
import type { Connection } from './connection/connection.ts';
import { Dialler } from './connection/dialler.ts';
import type { Introduction } from './connection/handshake.ts';
import { Listener } from './connection/listener.ts';
import type { TransportTls } from './connection/tls.ts';
import { concerning, TransportError } from './errors.ts';
import { receiveMessages } from './messages/inbound-messages.ts';
import { LinkMonitor } from './messages/link-monitor.ts';
import type { LinkStatus } from './messages/link-status.ts';
import { PeerLink } from './messages/peer-link.ts';
import { SharedFrames } from './messages/shared-frames.ts';
import { resolveOptions, type ResolvedOptions, type WebSocketTransportOptions } from './options.ts';
import { PeerBook } from './peer-book.ts';
import { Asker } from './questions/asker.ts';
import { questionFrame } from './questions/asking.ts';
import { IncomingSnapshot } from './snapshot/incoming-snapshot.ts';
import { OutgoingSnapshot } from './snapshot/outgoing-snapshot.ts';
import type { TrafficObserver } from './traffic-observer.ts';
import { WarningGate } from './warning-gate.ts';

/**
 * A Raft transport over WebSocket. Every node dials every peer, and sends its messages on the connection that it
 * dialled. So the messages on an accepted connection always come from the dialler. Each snapshot has a connection of
 * its own.
 */
export class WebSocketTransport implements Transport {
  readonly #options: WebSocketTransportOptions;
  readonly #resolved: ResolvedOptions;
  readonly #peers: PeerBook;
  readonly #dialler: Dialler;
  readonly #listener: Listener;
  readonly #asker: Asker;
  readonly #admission: Admission;
  readonly #frames: SharedFrames;
  readonly #monitor: LinkMonitor;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #facts = new Map<NodeId, PeerFacts>();
  /** The newest connection from each peer for each channel. */
  readonly #inbound = new Map<string, Connection>();
  /** The connections of outgoing snapshots, each with its recipient. */
  readonly #outgoingSnapshots = new Map<Connection, NodeId>();
  /** Links to former peers, until they have closed. */
  readonly #dropped = new Set<PeerLink>();
  #handler: TransportHandler | null = null;
  #observe: (peer: NodeId) => TrafficObserver | null = () => null;
  #opened: Promise<void> | null = null;
  #closed: Promise<void> | null = null;

  /** @internal See {@link createWebSocketTransport}. */
  constructor(options: WebSocketTransportOptions) {
    this.#resolved = resolveOptions(options);
    this.#options = { ...options, onWarning: warningListener(options.onWarning) };
    const { me, listen, peers, limits, tls } = this.#resolved;
    const { clock, random } = options;
    const gate = new WarningGate(clock, this.#options.onWarning);
    this.#frames = new SharedFrames(clock);
    this.#monitor = new LinkMonitor(clock, limits);
    this.#peers = new PeerBook(me.id, peers);
    const { judge = () => null, onObjection = () => undefined, answer = null } = options;
    this.#admission = { judge, onObjection };
    this.#dialler = new Dialler({ me, clock, random, limits, tls, admission: this.#admission });
    this.#asker = new Asker(this.#dialler, clock, limits);
    this.#listener = new Listener({
      me,
      listen,
      clock,
      random,
      limits,
      tls,
      knows: (id) => this.#peers.knows(id),
      takesPeers: () => this.#handler !== null,
      answer,
      onPeer: (connection, peer) => this.#welcome(connection, peer, gate),
      onWarning: (error) => gate.warn(error),
    });
  }

  /**
   * Starts listening. From now on, the transport answers questions and may {@link ask} them. Until {@link start} is
   * called, peers that connect are told to try again later. Fails with `listen_failed` or `closed`.
   */
  async open(): Promise<void> {
    if (this.#closed !== null) throw this.#closedError();
    this.#opened ??= this.#listener.open();
    await this.#opened;
    if (!this.#isClosed()) return;
    await this.#listener.close(this.#closedError());
    throw this.#closedError();
  }

  /**
   * Begins to dial and to accept peers, and opens the transport if it is not open yet. Resolves once this node's
   * address is bound. Fails with `listen_failed` or `closed`.
   */
  async start(handler: TransportHandler): Promise<void> {
    if (this.#handler !== null || this.#closed !== null)
      throw new TransportError('closed', 'a transport can be started only once');
    this.#handler = handler;
    await this.open();
    for (const peer of this.#peers.peers()) this.#dial(peer);
  }

  /**
   * Changes this node's id, which is possible only before {@link start}. This lets a node first ask other nodes which
   * id is free.
   */
  rename(id: NodeId): void {
    if (this.#handler !== null)
      throw new TransportError('closed', 'the id of a started transport cannot be changed');
    if (!isNodeId(id))
      throw new TransportError('invalid_argument', `expected a node id, got ${JSON.stringify(id)}`);
    this.#resolved.me.id = id;
    this.#peers.rename(id);
  }

  /**
   * Asks the node that listens at `address`, which need not be a peer and may be this node itself; see {@link
   * PeerHooks.answer}. The question and the answer are JSON values of up to `maxQuestionBytes`. The call fails if no
   * answer arrives within `timeoutMs`, which defaults to `handshakeTimeoutMs`.
   *
   * Every failure is a {@link TransportError}. The code `refused` comes with the message of the node that declined to
   * answer, and `unsupported` means that it takes no questions. Any fault of the connection also makes the call fail.
   */
  async ask(
    address: string,
    question: unknown,
    timeoutMs: number = this.#resolved.limits.handshakeTimeoutMs,
  ): Promise<unknown> {
    if (!this.#listener.isOpen || this.#closed !== null)
      throw new TransportError('closed', `${this.#resolved.me.id} is not open`);
    parseAddress(address);
    return this.#asker.ask(address, question, timeoutMs);
  }

  /**
   * @internal Sends a notice, which is a question that needs no answer, on the link to a peer. The notice arrives
   * unless that connection ends. Returns false if the link is down or has a backlog.
   */
  notify(peer: NodeId, question: unknown): boolean {
    return this.#links.get(peer)?.notify(questionFrame(question, this.#resolved.limits, 'notice')) ?? false;
  }

  /** Uses the new certificates for new connections. The transport must have been created with `tls`. */
  renewTls(tls: TransportTls): void {
    if (this.#resolved.tls === null)
      throw new TransportError('invalid_argument', 'this transport was created without tls');
    this.#listener.renewTls(tls);
    this.#dialler.renewTls(tls);
  }

  /** Where this node listens. Fails with `closed` before {@link open} or {@link start}, and after {@link close}. */
  address(): HostAndPort {
    const address = this.#listener.address();
    if (address === null) throw new TransportError('closed', 'this transport does not listen');
    return address;
  }

  /**
   * Adds a peer, or changes its address. An address in the cluster's configuration takes precedence. Fails with
   * `invalid_argument`.
   */
  setPeer(peer: NodeId, address: string): void {
    if (!isNodeId(peer) || peer === this.#resolved.me.id)
      throw new TransportError('invalid_argument', `expected the id of a peer, got ${JSON.stringify(peer)}`);
    parseAddress(address);
    this.#peers.give(peer, address);
    this.#dial(peer);
  }

  /**
   * Sets the members of the newest configuration, with their addresses if the configuration has them. These addresses
   * take precedence over addresses from the options or {@link setPeer}. A member without any address can send messages,
   * but cannot be answered.
   *
   * Nodes from the options or {@link setPeer} stay peers whether or not they are members. This is because a node that
   * is about to be added must be able to connect, and a removed node must be able to learn of its removal. Links to all
   * other nodes are closed once their queued messages are sent, and those nodes are refused.
   */
  setPeers(peers: ReadonlyMap<NodeId, string | null>): void {
    const before = this.#peers.peers();
    for (const [peer, address] of this.#peers.tell(peers)) {
      const message = `the configuration has an invalid address for ${peer}: ${redactedJson(address)}`;
      this.#options.onWarning(new TransportError('invalid_argument', message, { peer }));
    }
    for (const peer of before) if (!this.#peers.knows(peer)) this.#drop(peer);
    for (const peer of this.#peers.peers()) this.#dial(peer);
  }

  /**
   * Forgets a peer, no matter how it was added. The peer is no longer dialled, and is refused until the configuration
   * or {@link setPeer} names it again.
   */
  removePeer(peer: NodeId): void {
    this.#peers.remove(peer);
    this.#drop(peer);
  }

  send(to: NodeId, message: Message): void {
    if (this.#closed === null) this.#links.get(to)?.send(message);
  }

  canSend(to: NodeId, type: Message['type']): boolean {
    return this.#links.get(to)?.canSend(type) ?? false;
  }

  /**
   * Sends a snapshot. Fails with a {@link TransportError}, whose code is `refused` if the receiver declined the
   * snapshot, and `aborted` if its source failed. Any fault of the connection also makes the call fail.
   */
  async sendSnapshot(to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void> {
    if (this.#handler === null || this.#closed !== null) throw this.#closedError();
    const address = this.#whereIs(to);
    const connection = this.#dialler.connect(to, address, 'snapshot');
    this.#outgoingSnapshots.set(connection, to);
    void connection.ended.then(() => this.#outgoingSnapshots.delete(connection));
    try {
      const { facts } = await this.#dialler.introduce(connection, to, 'snapshot');
      this.#learn(to, facts);
      connection.observer = this.#bytesObserver(to);
      await new OutgoingSnapshot(connection, to, this.#resolved.limits).send(offer, read);
    } catch (error) {
      throw error instanceof TransportError ? concerning(to, error) : error;
    } finally {
      connection.fail(new TransportError('closed', 'the snapshot is over'));
    }
  }

  /** Where `peer` is dialled now; null when no address is known. */
  addressOf(peer: NodeId): string | null {
    return this.#links.get(peer)?.address ?? this.#addressesOf(peer)[0] ?? null;
  }

  peerFacts(peer: NodeId): PeerFacts | undefined {
    return this.#facts.get(peer);
  }

  /** The state of the link to each peer. */
  links(): readonly LinkStatus[] {
    return [...this.#links.values()].map((link) => link.status());
  }

  /** Measures the peer connections that are opened from now on. `observe` is called once for each connection. */
  observeTraffic(observe: (peer: NodeId) => TrafficObserver): void {
    this.#observe = observe;
  }

  /**
   * An observer that counts only bytes. Round trips are measured only on the link that carries this node's messages.
   */
  #bytesObserver(peer: NodeId): TrafficObserver | null {
    const observer = this.#observe(peer);
    return observer && { onSent: observer.onSent, onReceived: observer.onReceived };
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    const reason = this.#closedError();
    const snapshots = [...this.#outgoingSnapshots.keys()].map((connection) => {
      connection.fail(reason);
      return connection.ended;
    });
    await Promise.all([
      this.#listener.close(reason),
      this.#asker.close(reason),
      ...[...this.#links.values(), ...this.#dropped].map((link) => link.close(reason)),
      ...snapshots,
    ]);
  }

  #isClosed(): boolean {
    return this.#closed !== null;
  }

  #closedError(): TransportError {
    const { id } = this.#resolved.me;
    return new TransportError(
      'closed',
      this.#handler === null ? `${id} was not started` : `${id} is closing`,
    );
  }

  /** The address of `peer`. Throws if none is known. */
  #whereIs(peer: NodeId): string {
    const address = this.addressOf(peer);
    if (address !== null) return address;
    throw this.#peers.knows(peer)
      ? new TransportError('unreachable', `the address of ${peer} is unknown`, { peer })
      : this.#notAPeer(peer);
  }

  #notAPeer(peer: NodeId): TransportError {
    return new TransportError('unknown_node', `${peer} is not a peer of ${this.#resolved.me.id}`, { peer });
  }

  #learn(peer: NodeId, facts: PeerFacts): void {
    if (!this.#peers.knows(peer)) return;
    this.#facts.set(peer, facts);
    this.#dial(peer);
  }

  /**
   * The addresses at which `peer` may be, likeliest first: from the configuration, from the options or `setPeer`, and
   * from its own report.
   */
  #addressesOf(peer: NodeId): readonly string[] {
    const own = ownAddress(this.#facts.get(peer));
    return [...new Set([...this.#peers.addressesOf(peer), ...(own === null ? [] : [own])])];
  }

  /** Makes sure that there is a link to the current address of `peer`, once this transport is started. */
  #dial(peer: NodeId): void {
    const addresses = this.#addressesOf(peer);
    const isStarted = this.#handler !== null && this.#listener.isOpen && this.#closed === null;
    if (addresses.length === 0 || !isStarted) return;
    const link = this.#links.get(peer);
    if (link === undefined) this.#link(peer, addresses);
    else link.redirect(addresses);
  }

  #drop(peer: NodeId): void {
    this.#facts.delete(peer);
    const reason = new TransportError(
      'unknown_node',
      `${peer} is no longer a peer of ${this.#resolved.me.id}`,
    );
    for (const [key, connection] of this.#inbound) if (keyBelongsTo(key, peer)) connection.fail(reason);
    for (const [connection, to] of this.#outgoingSnapshots) if (to === peer) connection.fail(reason);
    const link = this.#links.get(peer);
    if (link === undefined) return;
    this.#links.delete(peer);
    this.#dropped.add(link);
    void link.finish(reason).then(() => this.#dropped.delete(link));
  }

  #link(peer: NodeId, addresses: readonly string[]): void {
    const { clock, random, onWarning } = this.#options;
    const link = new PeerLink({
      peer,
      addresses,
      dialler: this.#dialler,
      clock,
      random,
      limits: this.#resolved.limits,
      frames: this.#frames,
      monitor: this.#monitor,
      observer: () => this.#observe(peer),
      onFacts: (facts) => this.#learn(peer, facts),
      onUnreachable: () => this.#handler?.onUnreachable(peer),
      onWarning,
    });
    this.#links.set(peer, link);
  }

  #welcome(connection: Connection, peer: Introduction, gate: WarningGate): void {
    const { from, channel, facts, hasSameLimits } = peer;
    const handler = this.#handler;
    if (handler === null || this.#closed !== null) {
      connection.fail(this.#closedError());
      return;
    }
    // The peer may have been removed between its greeting and its proof.
    if (!this.#peers.knows(from)) {
      connection.fail(this.#notAPeer(from));
      return;
    }
    const objection = admit(connection, from, facts, this.#admission);
    if (objection !== null) {
      gate.warn(objection);
      return;
    }
    this.#learn(from, facts);
    connection.observer = this.#bytesObserver(from);
    if (this.#addressesOf(from).length === 0) gate.warn(cannotAnswer(from));
    this.#replaceInbound(inboundKey(channel, from), connection, from);
    void connection.ended.then((reason) => {
      if (reason.code === 'bad_frame' || reason.code === 'superseded') gate.warn(concerning(from, reason));
    });
    if (channel === 'messages') {
      const answer = this.#options.answer ? answerFor(peer, this.#resolved.me, this.#options.answer) : null;
      receiveMessages(connection, from, handler, {
        onNotice: (body) => takeNotice(body, from, answer, this.#resolved.limits),
        onRedial: () => this.#monitor.onRedial(from),
      });
      if (hasSameLimits) this.#monitor.add(from, 'inbound', connection);
      this.#links.get(from)?.wake(ownAddress(facts));
    } else {
      new IncomingSnapshot(connection, from, handler, this.#resolved.limits);
    }
  }

  /** A peer that reconnects has abandoned its older connection, even if this node has not noticed yet. */
  #replaceInbound(key: string, connection: Connection, from: NodeId): void {
    const older = this.#inbound.get(key);
    this.#inbound.set(key, connection);
    older?.fail(new TransportError('superseded', `${from} opened a newer connection`));
    void connection.ended.then(() => {
      if (this.#inbound.get(key) === connection) this.#inbound.delete(key);
    });
  }
}

/** The address that a peer reports for itself, if it is valid. */
function ownAddress(facts: PeerFacts | undefined): string | null {
  const address = facts?.['peerAddress'];
  return address !== undefined && isAddress(address) ? address : null;
}

function cannotAnswer(peer: NodeId): TransportError {
  return new TransportError(
    'unreachable',
    `${peer} sends messages but cannot be answered, because its address is unknown: give the address in "peers", with setPeer(), or in the configuration of the cluster`,
    { peer },
  );
}

function inboundKey(channel: Introduction['channel'], from: NodeId): string {
  return `${channel} ${from}`;
}

function keyBelongsTo(key: string, peer: NodeId): boolean {
  return key.endsWith(` ${peer}`);
}

/**
 * Creates the transport to the other nodes. Nothing is opened before `start`. Fails with a {@link TransportError} of
 * code `invalid_argument` that names what was expected.
 */
export function createWebSocketTransport(options: WebSocketTransportOptions): WebSocketTransport {
  return new WebSocketTransport(options);
}
