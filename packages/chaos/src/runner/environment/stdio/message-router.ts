// Carries the messages between nodes, services and clients. As in Maelstrom, a message from or to a client has no latency,
// and faults act only between nodes.
import { SeededRandom } from '@seaworthy/core/internal';

import { messageOf } from '../../../errors.ts';
import { quote } from '../../../util/quote.ts';
import type { Mistake, RelayObserver } from '../message-relay.ts';
import { DelayQueue } from './delay-queue.ts';
import { Journal } from './journal.ts';
import type { LeaderGuess } from './leader-guess.ts';
import { MessageLinks, type Latency } from './message-links.ts';
import { bodyOf, describeLine, isClient, makeMessage, readMessage, type Message } from './message.ts';
import { SERVICE_NAMES, Services } from './services.ts';
import type { StdioNode } from './stdio-node.ts';

const MEBIBYTE = 1_048_576;
/**
 * A node counts as flooding beyond these limits: for one line, for all messages in flight, and for the data of the
 * services.
 */
const LIMITS = { line: 16 * MEBIBYTE, queued: 64 * MEBIBYTE, stored: 512 * MEBIBYTE };

/** The kinds of output that can be printed during the run. */
export type Logged = 'stderr' | 'send' | 'recv';

export interface RouterOptions {
  readonly nodes: ReadonlyMap<string, StdioNode>;
  readonly latency: Latency;
  readonly seed: number;
  readonly directory: string;
  readonly logged: readonly Logged[];
  readonly observer: RelayObserver;
  readonly leaderGuess: LeaderGuess | undefined;
}

export class MessageRouter {
  readonly links: MessageLinks;
  readonly journal: Journal;
  readonly counts = { all: 0, servers: 0 };
  /** The clients that wait for a reply. */
  readonly waiting = new Map<string, (reply: Message) => void>();
  /** How often the nodes have printed lines. */
  outputs = 0;
  readonly #options: RouterOptions;
  readonly #services: Services;
  readonly #delayed = new DelayQueue<readonly [Message, sent: number]>(([message, sent]) => {
    this.#delayedCharacters -= message.line.length;
    this.#deliver(message, sent, this.#options.observer.now());
  });
  #delayedCharacters = 0;
  #lastId = 0;
  #isClosed = false;

  constructor(options: RouterOptions) {
    const random = new SeededRandom(options.seed);
    this.#options = options;
    this.links = new MessageLinks(options.latency, random);
    this.#services = new Services(random);
    this.journal = new Journal(options.directory);
  }

  /** Processes the lines that a node has printed. */
  receive(node: StdioNode, lines: readonly string[]): void {
    const { nodes, observer, leaderGuess } = this.#options;
    const now = observer.now();
    if (lines.length > 0) this.outputs++;
    for (const printed of lines) {
      const line = printed.trim();
      if (line === '' || this.#isClosed) continue;
      const message = readMessage(node.id, line);
      if (typeof message === 'string') this.refuse({ from: node.id, line }, message);
      else if (!this.#exists(message.src))
        this.refuse(
          message,
          `its src is not the node's name, ${node.id}, which the init message gave as node_id`,
        );
      else if (!this.#exists(message.dest))
        this.refuse(message, 'its dest is not the name of a node, client or service');
      else {
        if (nodes.has(message.dest)) {
          // A node may wait for a peer before it answers `init`, so once it sends to a peer, it must also receive the
          // messages of its peers.
          node.admitPeers();
          leaderGuess?.add(node.id, message.dest, now);
        }
        if (!SERVICE_NAMES.includes(message.dest)) node.sent++;
        this.send(message, now);
      }
    }
    this.#checkLimits(node);
  }

  send(message: Message, now = this.#options.observer.now()): void {
    const { from, src, dest, line } = message;
    const { nodes, logged, observer } = this.#options;
    if (this.#isClosed) return;
    const isToClient = !nodes.has(dest) && isClient(dest);
    const isOfClient = isToClient || (!nodes.has(src) && isClient(src));
    this.counts.all++;
    if (!isOfClient) this.counts.servers++;
    if (logged.includes('send')) observer.print(`send ${line}`);
    if (isOfClient || this.links.isInstant) return this.#deliver(message, now, now);
    const delays = this.links.drawDelays({ from, to: dest }, line.length);
    if (delays.length === 0) this.journal.add(message, now, null);
    for (const delayMs of delays) {
      if (delayMs === 0) this.#deliver(message, now, now);
      else {
        this.#delayedCharacters += line.length;
        this.#delayed.add([message, now], delayMs);
      }
    }
  }

  refuse(message: Pick<Message, 'from' | 'line'>, why: string): void {
    this.report({ kind: 'protocol', node: message.from, description: describeLine(message, why) });
  }

  /** Reports that a node floods the network. No further messages are delivered after that. */
  reportFlood({ id, lastLine, partialLine }: StdioNode, how: string): void {
    const line = partialLine.length > LIMITS.line ? partialLine : lastLine;
    this.report({
      kind: 'flood',
      node: id,
      description: `${id} floods the network: ${how}; its last line was ${quote(line)}`,
    });
    this.close();
  }

  report(mistake: Mistake): void {
    if (!this.#isClosed) this.#options.observer.onMistake(mistake);
  }

  close(): void {
    this.#isClosed = true;
    this.#delayed.clear();
    this.journal.flush();
  }

  #exists(name: string): boolean {
    return this.#options.nodes.has(name) || isClient(name) || SERVICE_NAMES.includes(name);
  }

  #deliver(message: Message, sent: number, now: number): void {
    const { nodes, logged, observer } = this.#options;
    const node = nodes.get(message.dest);
    const hasArrived = node === undefined || this.#deliverTo(node, message);
    this.journal.add(message, sent, hasArrived ? now : null);
    if (hasArrived && logged.includes('recv')) observer.print(`recv ${message.line}`);
    if (node !== undefined) return;
    try {
      const { src, dest } = message;
      if (isClient(dest)) this.waiting.get(dest)?.(message);
      else if (!SERVICE_NAMES.includes(src))
        this.send(makeMessage(dest, src, this.#services.answer(dest, src, bodyOf(message))), now);
    } catch (error) {
      // A value may be nested deeper than the stack allows.
      this.refuse(message, `it cannot be read (${messageOf(error)})`);
    }
  }

  #deliverTo(node: StdioNode, { from, line, hasId }: Message): boolean {
    const isFromPeer = this.#options.nodes.has(from);
    if (isFromPeer && !this.links.pass(from, node.id, line.length)) return false;
    return node.deliver(hasId ? `${line}\n` : `{"id":${this.#lastId++},${line.slice(1)}\n`, isFromPeer);
  }

  #checkLimits(sender: StdioNode): void {
    const { nodes } = this.#options;
    if (sender.partialLine.length > LIMITS.line) {
      this.reportFlood(sender, `it printed over ${LIMITS.line / MEBIBYTE} MiB without a newline`);
      sender.partialLine = '';
    }
    if (this.#services.bytes > LIMITS.stored)
      this.reportFlood(sender, `the services hold over ${LIMITS.stored / MEBIBYTE} MiB`);
    let queued = this.#delayedCharacters;
    for (const node of nodes.values()) if (node.isReady && !node.process.paused) queued += node.backlog;
    if (Math.max(queued, sender.backlog) <= LIMITS.queued) return;
    const busiest = [...nodes.values()].reduce((most, node) => (node.sent > most.sent ? node : most), sender);
    this.reportFlood(
      busiest,
      `over ${LIMITS.queued / MEBIBYTE} MiB of messages are unread, and it has sent ${busiest.sent} messages`,
    );
  }
}
