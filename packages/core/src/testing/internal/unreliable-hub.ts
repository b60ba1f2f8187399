import type { Clock } from '../../ports/clock.ts';
import type { PeerFacts, ReadSnapshot, SnapshotOffer, Transport } from '../../ports/transport.ts';
import type { Message } from '../../raft/message.ts';
import type { NodeId } from '../../raft/types.ts';
import { HubSnapshot } from '../hub-snapshot.ts';
import { HubTransport, type HubPort } from '../hub-transport.ts';
import type { SeededRandom } from '../../system/seeded-random.ts';

/** How a network treats messages. Probabilities are from 0 to 1, and times are in milliseconds. */
export interface Weather {
  /** The probability that a message is lost. */
  readonly loss: number;
  /** The probability that a message arrives twice. */
  readonly duplication: number;
  /** A message takes between `minDelayMs` and `maxDelayMs`. If the two differ, messages can overtake each other. */
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  /** The probability that a message takes up to `lateMs` instead. */
  readonly late: number;
  readonly lateMs: number;
  /** The probability, for each chunk of a snapshot, that the transfer breaks. */
  readonly breaks: number;
}

export const FAIR: Weather = {
  loss: 0,
  duplication: 0,
  minDelayMs: 1,
  maxDelayMs: 1,
  late: 0,
  lateMs: 0,
  breaks: 0,
};

/** Loses one message in ten in each direction, and delays and reorders the rest. */
export const ROUGH: Weather = {
  loss: 0.1,
  duplication: 0.02,
  minDelayMs: 1,
  maxDelayMs: 27,
  late: 0,
  lateMs: 0,
  breaks: 0.1,
};

/** Like `ROUGH`, but many messages also arrive long after their senders have stopped waiting for an answer. */
export const LATE: Weather = { ...ROUGH, late: 0.5, lateMs: 2_200 };

/** Counts of the messages that were sent, including lost messages. */
export interface Traffic {
  messages: number;
  /** The bytes of the commands in those messages. */
  payload: number;
  readonly byType: Partial<Record<Message['type'], number>>;
}

/**
 * Connects the nodes of one process through a network that loses, duplicates, delays and reorders messages. A seed
 * determines all random choices.
 */
export class UnreliableHub {
  weather: Weather = FAIR;
  /** The isolated nodes, which can neither send nor receive. */
  readonly cut: Set<NodeId> = new Set();
  /** The directions in which nothing arrives, each as `from to`. */
  readonly blocked: Set<string> = new Set();
  traffic: Traffic = { messages: 0, payload: 0, byType: {} };
  /** Called for each message. Return false to intercept the message, for example to deliver it by hand. */
  watch: (from: NodeId, to: NodeId, message: Message) => boolean = () => true;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #nodes = new Map<NodeId, HubTransport>();
  readonly #snapshots = new Set<HubSnapshot>();
  readonly #port: HubPort;

  constructor(clock: Clock, random: SeededRandom) {
    this.#clock = clock;
    this.#random = random;
    this.#port = {
      join: (node) => this.#nodes.set(node.id, node),
      leave: (node) => this.#leave(node),
      introduce: () => undefined,
      send: (from, to, message) => this.send(from.id, to, message),
      sendSnapshot: (from, to, offer, read) => this.#sendSnapshot(from.id, to, offer, read),
    };
  }

  /** Creates the transport of node `id`. Once it is closed, another transport may be created for the same node. */
  transport(id: NodeId, facts: PeerFacts = {}): Transport {
    return new HubTransport(this.#port, id, facts, null);
  }

  /**
   * Lets each node reach only the nodes of its own group. A node that is in no group is isolated. The nodes in `cut`
   * stay cut off.
   */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.blocked.clear();
    const ids = [...new Set([...this.#nodes.keys(), ...groups.flat()])];
    for (const from of ids)
      for (const to of ids)
        if (!groups.some((group) => group.includes(from) && group.includes(to)))
          this.blocked.add(`${from} ${to}`);
  }

  heal(): void {
    this.blocked.clear();
    this.cut.clear();
  }

  resetTraffic(): void {
    this.traffic = { messages: 0, payload: 0, byType: {} };
  }

  /** Sends a message on behalf of `from`. */
  send(from: NodeId, to: NodeId, message: Message): void {
    this.#count(message);
    if (!this.watch(from, to, message)) return;
    const { loss, duplication } = this.weather;
    if (this.#random.chance(loss)) return;
    this.deliver(from, to, message, this.#delay());
    if (this.#random.chance(duplication)) this.deliver(from, to, message, this.#delay());
  }

  /** Delivers a message after `delayMs`, regardless of `weather`, provided that the receiver is reachable then. */
  deliver(from: NodeId, to: NodeId, message: Message, delayMs: number): void {
    this.#clock.schedule(delayMs, () => this.#reach(from, to)?.handler?.onMessage(from, message));
  }

  /** Breaks every snapshot transfer to `to` that is in progress. */
  breakSnapshots(to: NodeId): void {
    for (const snapshot of this.#snapshots)
      if (snapshot.concerns(to)) snapshot.fail(new Error('the way broke'));
  }

  #count(message: Message): void {
    const { traffic } = this;
    traffic.messages++;
    traffic.payload += payloadOf(message);
    traffic.byType[message.type] = (traffic.byType[message.type] ?? 0) + 1;
  }

  #delay(): number {
    const { minDelayMs, maxDelayMs, late, lateMs } = this.weather;
    if (this.#random.chance(late)) return minDelayMs + this.#random.fraction() * lateMs;
    return minDelayMs + this.#random.fraction() * (maxDelayMs - minDelayMs);
  }

  #leave(node: HubTransport): void {
    if (this.#nodes.get(node.id) !== node) return;
    this.#nodes.delete(node.id);
    this.breakSnapshots(node.id);
  }

  async #sendSnapshot(from: NodeId, to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void> {
    const snapshot = new HubSnapshot(from, to, () => {
      const handler = this.#reach(from, to)?.handler;
      if (handler === undefined || handler === null) throw new Error(`${to} cannot be reached`);
      return handler;
    });
    this.#snapshots.add(snapshot);
    try {
      await this.#pause();
      await snapshot.send(offer, (offset) => this.#onTheWay(snapshot, read(offset)));
    } finally {
      this.#snapshots.delete(snapshot);
    }
  }

  async *#onTheWay(
    snapshot: HubSnapshot,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      await this.#pause();
      if (this.#random.chance(this.weather.breaks)) snapshot.fail(new Error('the way broke'));
      yield chunk;
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#clock.schedule(this.#delay(), resolve));
  }

  #reach(from: NodeId, to: NodeId): HubTransport | null {
    const [sender, receiver] = [this.#nodes.get(from), this.#nodes.get(to)];
    if (sender === undefined || receiver === undefined) return null;
    if (this.cut.has(from) || this.cut.has(to) || this.blocked.has(`${from} ${to}`)) return null;
    return receiver;
  }
}

function payloadOf(message: Message): number {
  if (message.type === 'append-request')
    return message.entries.reduce((bytes, { data }) => bytes + data.byteLength, 0);
  if (message.type === 'propose-request')
    return message.commands.reduce((bytes, { byteLength }) => bytes + byteLength, 0);
  return 0;
}
