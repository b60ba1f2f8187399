import type {
  Clock,
  Message,
  NodeId,
  PeerFacts,
  Random,
  ReadSnapshot,
  SnapshotOffer,
  TransportHandler,
} from '@seaworthy/core';

import { type OptionNames, whyUnknownOption } from '@seaworthy/core/internal';
import { decodeMessages, encodeMessages, PER_FRAME_BYTES } from '../codec/frame.ts';
import { itemsOf, MAX_ITEMS_PER_FRAME } from '../codec/message.ts';
import { parseAddress } from '../address.ts';
import { concerning, TransportError, type TransportErrorCode } from '../errors.ts';
import { resolveLimits, type TransportLimits } from '../limits.ts';
import { UnreachableReport } from '../messages/unreachable-report.ts';
import { answerOn, takeNotice } from '../connection/answering.ts';
import { askOn, questionFrame } from '../questions/asking.ts';
import { IncomingSnapshot } from '../snapshot/incoming-snapshot.ts';
import { OutgoingSnapshot } from '../snapshot/outgoing-snapshot.ts';
import { changeConditions, Fate, QUIET, type LinkConditions } from './conditions.ts';
import { MemoryLink } from './memory-link.ts';
import { MemoryPipe } from './memory-pipe.ts';
import { MemoryTransport, type MemoryTransportOptions } from './memory-transport.ts';

export interface MemoryNetworkOptions {
  readonly clock: Clock;
  /** Decides delays, losses and duplicates; seed it to replay a run. */
  readonly random: Random;
  /** The initial conditions of all links. Default: a delay of 1 ms, and no faults. */
  readonly conditions?: Partial<LinkConditions>;
  /** After this time a node notices that a link is cut. Default 2,000 ms, as over real sockets. */
  readonly detectAfterMs?: number;
  readonly limits?: Partial<TransportLimits>;
}

/**
 * The transport at one end of a pipe. `id` is its current id. `place` is the id with which it was created, and
 * identifies its links even after the transport is renamed.
 */
type End = Pick<MemoryTransport, 'id' | 'place'>;

/** A pipe for one snapshot or one question. */
interface OpenPipe {
  readonly purpose: 'snapshot' | 'question';
  readonly from: End;
  readonly to: End;
  readonly near: MemoryPipe;
  readonly far: MemoryPipe;
}

const DEFAULT_DETECT_AFTER_MS = 2_000;

/**
 * The in-process counterpart of the WebSocket transport. It uses the same codec and the same snapshot protocol, but a
 * test decides what happens to the data in transit. Each link carries one direction.
 */
export class MemoryNetwork {
  readonly #clock: Clock;
  readonly #fate: Fate;
  readonly #limits: TransportLimits;
  readonly #detectAfterMs: number;
  #conditions: LinkConditions;
  /** All started transports, keyed by their place. */
  readonly #nodes = new Map<NodeId, MemoryTransport>();
  /** The transports that accept questions, by address. */
  readonly #doors = new Map<string, MemoryTransport>();
  /**
   * Maps each id to its place. A transport's place is the id with which it was created, and stays the same if the
   * transport is renamed. Links, cuts and conditions belong to places.
   */
  readonly #places = new Map<NodeId, NodeId>();
  /**
   * Whether a transport was started with an id that belongs to another place, so that two transports may have the same
   * id.
   */
  #hasDoubles = false;
  /** The pairs of nodes in which one was refused by the other and will try again. */
  readonly #refused = new Set<string>();
  /** The links by their source, and then by their destination. */
  readonly #links = new Map<NodeId, Map<NodeId, MemoryLink>>();
  readonly #reports = new Map<string, UnreachableReport>();
  readonly #pipes = new Set<OpenPipe>();

  constructor(options: MemoryNetworkOptions) {
    const unknown = whyUnknownOption('MemoryNetwork', options, {
      clock: true,
      random: true,
      conditions: true,
      detectAfterMs: true,
      limits: true,
    } satisfies OptionNames<MemoryNetworkOptions>);
    if (unknown !== null) throw new TypeError(unknown);
    this.#clock = options.clock;
    this.#fate = new Fate(options.random);
    this.#limits = resolveLimits(options.limits ?? {});
    this.#detectAfterMs = options.detectAfterMs ?? DEFAULT_DETECT_AFTER_MS;
    this.#conditions = changeConditions(QUIET, options.conditions ?? {});
  }

  /**
   * Creates a transport for `id`. After it is closed, a new transport with the same id represents the restarted node.
   * With `knows`, the transport talks only to those nodes and to the members that `setPeers` names, and refuses all
   * others. Without `knows`, it talks to all nodes. If the options give an `address`, other transports can send
   * requests to that address with `ask`. The options may also give a `judge` hook, which admits or rejects each peer in
   * the handshake.
   */
  transport(id: NodeId, facts?: PeerFacts, knows?: readonly NodeId[] | null): MemoryTransport;
  transport(id: NodeId, options: MemoryTransportOptions): MemoryTransport;
  transport(
    id: NodeId,
    given: PeerFacts | MemoryTransportOptions = {},
    knows: readonly NodeId[] | null = null,
  ): MemoryTransport {
    const withFacts = { address: null, facts: given as PeerFacts, ...(knows === null ? {} : { knows }) };
    return new MemoryTransport(
      {
        open: (transport) => this.#open(transport),
        named: ({ id: name, place }) => {
          if (!this.#places.has(name)) this.#places.set(name, place);
        },
        join: (transport) => this.#join(transport),
        leave: (transport) => this.#leave(transport),
        peersChanged: (transport) => this.#peersChanged(transport),
        send: (from, to, message) => this.#send(from, to, message),
        sendSnapshot: (from, to, offer, read) => this.#sendSnapshot(from, to, offer, read),
        notify: (from, to, question) => this.#notify(from, to, question),
        ask: (from, address, question, timeoutMs) => this.#ask(from, address, question, timeoutMs),
      },
      id,
      isOptions(given) ? given : withFacts,
    );
  }

  /** Changes the conditions of all links, including links that no node has used yet. */
  setConditions(conditions: Partial<LinkConditions>): void {
    this.#conditions = changeConditions(this.#conditions, conditions);
    for (const links of this.#links.values()) for (const link of links.values()) link.change(conditions);
  }

  /** Changes the link from one node to another. The opposite direction is not affected. */
  setLink(from: NodeId, to: NodeId, conditions: Partial<LinkConditions>): void {
    this.#linkBetween(from, to).change(conditions);
  }

  /** Stops all delivery from `from` to `to`, including the messages in flight. The opposite direction keeps working. */
  cut(from: NodeId, to: NodeId): void {
    this.#linkBetween(from, to).cut();
    const [start, end] = [this.#placeOf(from), this.#placeOf(to)];
    for (const pipe of this.#pipes) {
      const ends = [pipe.from.place, pipe.to.place];
      if (start !== end && ends.includes(start) && ends.includes(end)) this.#sever(pipe);
    }
  }

  /** Only nodes of the same group reach each other. Nodes in no group are cut off from all. */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    const sides = groups.map((group) => group.map((id) => this.#placeOf(id)));
    const places = new Set([...this.#everywhere(), ...sides.flat()]);
    for (const from of places) {
      for (const to of places) {
        if (from === to) continue;
        if (sides.some((side) => side.includes(from) && side.includes(to))) this.#mend(from, to);
        else this.cut(from, to);
      }
    }
    this.#introduceAll();
  }

  /** Cuts `id` off from all other nodes, both ways. */
  isolate(id: NodeId): void {
    for (const other of this.#everywhere()) {
      if (other === this.#placeOf(id)) continue;
      this.cut(id, other);
      this.cut(other, id);
    }
  }

  /** Heals one direction, or all links. */
  heal(): void;
  heal(from: NodeId, to: NodeId): void;
  heal(from?: NodeId, to?: NodeId): void {
    if (from !== undefined && to !== undefined) this.#mend(from, to);
    else for (const [start, links] of this.#links) for (const end of links.keys()) this.#mend(start, end);
    this.#introduceAll();
  }

  /** Heals one link. If it was cut for long enough, its connections are lost, and the nodes need a new handshake. */
  #mend(from: NodeId, to: NodeId): void {
    const link = this.#linkBetween(from, to);
    if (link.cutFor(this.#detectAfterMs)) {
      const [start, end] = [this.#placeOf(from), this.#placeOf(to)];
      const ends = [...this.#nodes.values()].filter(({ place }) => place === start || place === end);
      for (const a of ends) for (const b of ends) a.part(b);
    }
    link.heal();
  }

  #open(transport: MemoryTransport): void {
    const { address } = transport;
    if (address === null) return;
    if (this.#doors.has(address))
      throw new TransportError('listen_failed', `${address} is taken by ${this.#doors.get(address)?.id}`);
    this.#doors.set(address, transport);
  }

  #join(transport: MemoryTransport): void {
    const { id, place } = transport;
    if (this.#nodes.has(place))
      throw new TransportError('listen_failed', `${id} is part of this network already`);
    this.#nodes.set(place, transport);
    this.#countDoubles();
    this.#introduceAll();
  }

  #leave(transport: MemoryTransport): void {
    const { id, place, address } = transport;
    const isOpen = address !== null && this.#doors.get(address) === transport;
    if (isOpen) this.#doors.delete(address);
    const isStarted = this.#isLive(transport);
    if (isStarted) this.#nodes.delete(place);
    this.#countDoubles();
    if (!isOpen && !isStarted) return;
    const reason = new TransportError('closed', `${id} closes`);
    for (const { from, to, near, far } of this.#pipes) {
      if (from.place === place) near.fail(reason);
      if (to.place === place) far.fail(reason);
    }
  }

  #peersChanged(transport: MemoryTransport): void {
    for (const other of this.#nodes.values()) {
      if (transport.knows(other.id)) continue;
      transport.part(other);
      other.part(transport);
    }
    for (const { purpose, from, to, near, far } of this.#pipes) {
      if (purpose === 'question') continue;
      const isSender = from.place === transport.place;
      const [{ id: peer }, end] = isSender ? [to, near] : [from, far];
      const isConcerned = isSender || to.place === transport.place;
      if (isConcerned && !transport.knows(peer)) end.fail(notAPeer(peer, transport.id));
    }
    this.#introduceAll();
  }

  /** Simulates the handshakes: two nodes exchange their facts if both directions between them work. */
  #introduceAll(): void {
    for (const a of this.#nodes.values()) {
      for (const b of this.#nodes.values()) {
        if (a.id === b.id || !a.knows(b.id) || this.#link(b.place, a.place).isCut) continue;
        this.#link(a.place, b.place).carryStream(() => this.#introduce(a, b));
      }
    }
  }

  #introduce(a: MemoryTransport, b: MemoryTransport): void {
    const bothLive = this.#isLive(a) && this.#isLive(b);
    const back = this.#link(b.place, a.place);
    const bothWays = !this.#link(a.place, b.place).isCut && !back.isCut;
    if (!bothLive || !bothWays || !a.knows(b.id) || !b.knows(a.id)) return;
    if (b.objectionTo(a) === null) return; // Their connection stands.
    if (!a.isAwake() || !b.isAwake()) return this.#introduceLater(a, b, this.#limits.maxBackoffMs);
    const objection = b.meet(a);
    if (objection === null) {
      const older = b.supersede(a);
      if (older !== null) this.#introduceLater(older, b, this.#limits.minBackoffMs);
      return;
    }
    back.carryStream(() => {
      if (!back.isCut) a.hearObjection(b.id, objection);
    });
    this.#introduceLater(a, b, this.#limits.maxBackoffMs);
  }

  /** A transport without a connection keeps dialling until it is closed. */
  #introduceLater(a: MemoryTransport, b: MemoryTransport, pauseMs: number): void {
    const key = linkKey(a.place, b.place);
    if (this.#refused.has(key)) return;
    this.#refused.add(key);
    this.#clock.schedule(pauseMs, () => {
      this.#refused.delete(key);
      if (this.#isLive(a) && this.#isLive(b) && b.objectionTo(a) !== null)
        this.#link(a.place, b.place).carryStream(() => this.#introduce(a, b));
    });
  }

  #isLive(transport: MemoryTransport): boolean {
    return this.#nodes.get(transport.place) === transport;
  }

  #send(from: MemoryTransport, to: NodeId, message: Message): void {
    const frame = encodeMessages([message]);
    const link = this.#link(from.place, this.#endOf(from, to).place);
    const fits =
      itemsOf(message) <= MAX_ITEMS_PER_FRAME &&
      frame.byteLength <= this.#limits.maxFrameBytes &&
      link.queuedBytes + frame.byteLength <= this.#limits.maxQueueBytes;
    if (!fits) {
      this.#lost(from, to);
      return;
    }
    // Each delivered copy has its own memory, as it would over a real network.
    let isTaken = false;
    link.carry(frame.byteLength, () => {
      const arriving = isTaken ? frame.slice() : frame;
      isTaken = true;
      if (!link.isCut) this.#arrive(from, to, arriving);
      else if (link.cutFor(this.#detectAfterMs)) this.#lost(from, to);
    });
  }

  #notify(from: MemoryTransport, to: NodeId, question: unknown): boolean {
    const body = questionFrame(question, this.#limits, 'notice').subarray(PER_FRAME_BYTES);
    const link = this.#link(from.place, this.#endOf(from, to).place);
    const isUp = (): boolean => !link.isCut && this.#handlerFor(from, to) !== null;
    if (!isUp()) return false;
    link.carryStream(() => {
      if (isUp()) takeNotice(body, from.id, this.#find(from, to)?.answer ?? null, this.#limits);
    });
    return true;
  }

  #arrive(from: MemoryTransport, to: NodeId, frame: Uint8Array): void {
    const handler = this.#handlerFor(from, to);
    if (handler === null) {
      this.#lost(from, to);
      return;
    }
    for (const message of decodeMessages(frame.subarray(PER_FRAME_BYTES)))
      handler.onMessage(from.id, message);
  }

  async #sendSnapshot(
    from: MemoryTransport,
    to: NodeId,
    offer: SnapshotOffer,
    read: ReadSnapshot,
  ): Promise<void> {
    const end = this.#endOf(from, to);
    const there = this.#link(from.place, end.place);
    const [near, far] = MemoryPipe.pair(from.id, to, there, this.#link(end.place, from.place));
    const pipe: OpenPipe = { purpose: 'snapshot', from, to: end, near, far };
    this.#pipes.add(pipe);
    try {
      await this.#connect(pipe, from);
      await new OutgoingSnapshot(near, to, this.#limits).send(offer, read);
    } catch (error) {
      throw error instanceof TransportError ? concerning(to, error) : error;
    } finally {
      near.fail(new TransportError('closed', 'the snapshot is over'));
      void Promise.all([near.ended, far.ended]).then(() => this.#pipes.delete(pipe));
    }
  }

  /** Resolves when the receiver is listening on its end of the pipe. */
  async #connect(pipe: OpenPipe, from: MemoryTransport): Promise<void> {
    const { to, near, far } = pipe;
    const there = this.#link(from.place, to.place);
    if (there.isCut || this.#link(to.place, from.place).isCut) this.#sever(pipe);
    const connected = new Promise<void>((resolve) => {
      there.carryStream(() => {
        const handler = this.#handlerFor(from, to.id);
        if (handler === null) {
          const reason = this.#whyNot(from, to.id);
          near.giveUp(reason);
          far.giveUp(reason);
        } else if (far.open) {
          new IncomingSnapshot(far, from.id, handler, this.#limits);
          resolve();
        }
      });
    });
    const failed = near.ended.then((reason) => Promise.reject(reason));
    await Promise.race([connected, failed]);
  }

  #sever({ near, far, from, to }: OpenPipe): void {
    near.sever();
    this.#clock.schedule(this.#detectAfterMs, () => {
      const silent = ({ id }: End): TransportError =>
        new TransportError('unreachable', `${id} has been silent for ${this.#detectAfterMs} ms`);
      near.giveUp(silent(to));
      far.giveUp(silent(from));
    });
  }

  /** Resolves with the answer of the transport that is open at `address`. */
  async #ask(
    from: MemoryTransport,
    address: string,
    question: unknown,
    timeoutMs = this.#limits.handshakeTimeoutMs,
  ): Promise<unknown> {
    parseAddress(address);
    const frame = questionFrame(question, this.#limits);
    const asked = this.#doors.get(address);
    // If no transport is at the address, the delay of the node's link to itself is used.
    const to = asked ?? from;
    const there = this.#link(from.place, to.place);
    const back = this.#link(to.place, from.place);
    const [near, far] = MemoryPipe.pair(from.id, to.id, there, back);
    const pipe: OpenPipe = { purpose: 'question', from, to, near, far };
    this.#pipes.add(pipe);
    void near.ended.then(() => this.#pipes.delete(pipe));
    if (there.isCut || back.isCut) near.sever();
    const refuse = (code: TransportErrorCode, message: string): void =>
      back.carryStream(() => {
        if (!back.isCut) near.giveUp(new TransportError(code, message));
      });
    const cancel = this.#clock.schedule(timeoutMs, () =>
      near.giveUp(new TransportError('timeout', `${address} did not respond in ${timeoutMs} ms`)),
    );
    if (asked === undefined) refuse('unreachable', `nobody listens at ${address}`);
    else if (asked.answer === null) refuse('unsupported', `${address} answers no questions`);
    else void answerOn(far, from.id, asked.answer, this.#limits);
    try {
      return await askOn(near, address, frame, this.#limits);
    } finally {
      cancel();
    }
  }

  /**
   * The handler that receives what `from` sends to `to`. Null if the receiver is missing or does not accept the sender.
   */
  #handlerFor(from: MemoryTransport, to: NodeId): TransportHandler | null {
    const receiver = this.#find(from, to);
    if (receiver?.knows(from.id) !== true) return null;
    // Data that a node sent before it closed are still delivered.
    const isAdmitted = receiver.admits(from) && (!this.#isLive(from) || from.admits(receiver));
    return isAdmitted ? receiver.handler : null;
  }

  /** The error that explains why {@link MemoryNetwork.#handlerFor} returns null. */
  #whyNot(from: MemoryTransport, to: NodeId): TransportError {
    const receiver = this.#find(from, to);
    if (receiver?.knows(from.id) === false) return notAPeer(from.id, to);
    const objection = receiver && (receiver.objectionTo(from) ?? from.objectionTo(receiver));
    return objection
      ? new TransportError(objection.code, objection.message)
      : new TransportError('unreachable', `${to} cannot be reached`);
  }

  #lost(from: MemoryTransport, to: NodeId): void {
    const key = linkKey(from.place, to);
    let report = this.#reports.get(key);
    if (report === undefined) {
      report = new UnreachableReport(this.#clock, this.#limits.unreachableIntervalMs, () =>
        this.#nodes.get(from.place)?.handler?.onUnreachable(to),
      );
      this.#reports.set(key, report);
    }
    report.lost();
  }

  /**
   * Finds the transport with the id `to`. If two transports have that id, it prefers the transport at the address that
   * `from` has for `to`.
   */
  #find(from: MemoryTransport, to: NodeId): MemoryTransport | undefined {
    const usual = this.#nodes.get(this.#placeOf(to));
    if (!this.#hasDoubles) return usual?.id === to ? usual : undefined;
    const all = [...this.#nodes.values()].filter(({ id }) => id === to);
    return all.find(({ address }) => address === from.toldAddressOf(to)) ?? all.at(-1);
  }

  #endOf(from: MemoryTransport, to: NodeId): End {
    return this.#find(from, to) ?? { id: to, place: this.#placeOf(to) };
  }

  #countDoubles(): void {
    this.#hasDoubles = [...this.#nodes.values()].some(({ id, place }) => this.#placeOf(id) !== place);
  }

  /** The place of the node with this id. An argument that is already a place is returned unchanged. */
  #placeOf(id: NodeId): NodeId {
    return this.#places.get(id) ?? id;
  }

  /** The places of all nodes that are open or started. */
  #everywhere(): ReadonlySet<NodeId> {
    return new Set([...this.#nodes.values(), ...this.#doors.values()].map(({ place }) => place));
  }

  #linkBetween(from: NodeId, to: NodeId): MemoryLink {
    return this.#link(this.#placeOf(from), this.#placeOf(to));
  }

  /** The link from one place to another. */
  #link(from: NodeId, to: NodeId): MemoryLink {
    const known = this.#links.get(from)?.get(to);
    if (known !== undefined) return known;
    const link = new MemoryLink(this.#clock, this.#fate, this.#conditions);
    this.#links.set(from, (this.#links.get(from) ?? new Map<NodeId, MemoryLink>()).set(to, link));
    return link;
  }
}

/**
 * Tells options from facts, whose values are all strings. An object counts as options if it has an `address` and none
 * of its other values is a string.
 */
function isOptions(given: PeerFacts | MemoryTransportOptions): given is MemoryTransportOptions {
  const { address, ...others } = given;
  return address !== undefined && Object.values(others).every((value) => typeof value !== 'string');
}

function notAPeer(peer: NodeId, of: NodeId): TransportError {
  return new TransportError('unknown_node', `${peer} is not a peer of ${of}`);
}

function linkKey(from: NodeId, to: NodeId): string {
  return `${from} ${to}`;
}
