import type { Clock, Message, NodeId } from '@seaworthy/core';

/** A message that this node sent to another one; it can be written as JSON. */
export interface SeenMessage {
  /** The sequence number, shared with the node's events. */
  readonly number: number;
  /** Milliseconds since 1970, by the clock of the sender. */
  readonly at: number;
  readonly to: string;
  readonly type: Message['type'];
  readonly term: number;
  /** Only in a response to a vote request. */
  readonly granted?: boolean;
  /** The number of log entries in the message. */
  readonly entries?: number;
  /** The number of messages of its kind that this sample represents, including itself. */
  readonly of: number;
}

/** Election messages are rare, so all of them are recorded. */
const OF_ELECTIONS: ReadonlySet<Message['type']> = new Set<Message['type']>([
  'pre-vote-request',
  'pre-vote-response',
  'vote-request',
  'vote-response',
  'timeout-now',
]);
export function isOfElection({ type }: Pick<SeenMessage, 'type'>): boolean {
  return OF_ELECTIONS.has(type);
}

const KEPT = 1_000;
/** Other messages are sampled: one per type and peer in this interval. */
const SPACING_MS = 50;
/** Sampling continues for this long after a viewer last read the messages. */
const WATCHED_MS = 3_000;

/** A bounded buffer of recently sent Raft messages. While no viewer reads it, only elections are recorded. */
export class MessageRing {
  readonly #clock: Clock;
  readonly #nextNumber: () => number;
  #messages: SeenMessage[] = [];
  #watchedUntil = 0;
  readonly #lately = new Map<string, { readonly at: number; passed: number }>();

  /** `nextNumber` provides the sequence number of each message. */
  constructor(clock: Clock, nextNumber: () => number) {
    this.#clock = clock;
    this.#nextNumber = nextNumber;
  }

  readonly see = (to: NodeId, message: Message): void => {
    if (isOfElection(message)) this.#add(to, message, 1);
    else if (this.#watchedUntil > 0) this.#sample(to, message);
  };

  /** The messages after a sequence number, oldest first. Turns sampling on. */
  after(number: number): readonly SeenMessage[] {
    this.#watchedUntil = this.#clock.monotonicNow() + WATCHED_MS;
    return this.#messages.slice(-KEPT).filter((seen) => seen.number > number);
  }

  #sample(to: NodeId, message: Message): void {
    const now = this.#clock.monotonicNow();
    if (now > this.#watchedUntil) {
      this.#watchedUntil = 0;
      this.#lately.clear();
      return;
    }
    const kind = `${message.type} ${to}`;
    const last = this.#lately.get(kind);
    if (last !== undefined && now - last.at < SPACING_MS) {
      last.passed++;
      return;
    }
    this.#lately.set(kind, { at: now, passed: 0 });
    this.#add(to, message, 1 + (last?.passed ?? 0));
  }

  #add(to: NodeId, message: Message, of: number): void {
    const { type, term } = message;
    this.#messages.push({
      number: this.#nextNumber(),
      at: this.#clock.wallNow(),
      to,
      type,
      term,
      ...('granted' in message ? { granted: message.granted } : {}),
      ...('entries' in message ? { entries: message.entries.length } : {}),
      of,
    });
    if (this.#messages.length >= 2 * KEPT) this.#messages = this.#messages.slice(-KEPT);
  }
}
