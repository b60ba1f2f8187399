import type { Cancel, Clock } from '@seaworthy/core';

import type { SeenEvent } from '../../health/event-ring.ts';
import { isOfElection, type SeenMessage } from '../../health/message-ring.ts';
import type { NodeProbe, NodeReport } from '../../health/node-report.ts';

/** @internal */
export interface LiveFeedOptions {
  readonly clock: Clock;
  /** One probe for each known node, including this one. Default: none. */
  readonly probes?: () => readonly NodeProbe[];
  /** Whether the server is stopping, which disconnects all viewers. */
  readonly isOver: () => boolean;
}

/** The interval at which nodes are polled and viewers are updated. */
const TICK_MS = 250;
/** A poll of a hung node takes long to fail. After this many rounds, its last report must not pass for a current one. */
const OVERDUE_ROUNDS = 3;
/** A new viewer is sent the last round if that round is more recent than this. */
const FRESH_MS = 1_000;
/** The history kept for viewers that join later, across all nodes. */
const KEPT_EVENTS = 4_000;
const KEPT_NOTES = 500;
const KEPT_VOTES = 500;

/** A node's report without its events and messages. */
export type State = Omit<NodeReport, 'events' | 'messages'>;

/** @internal A one-way cut: messages from `from` do not reach `to`. */
export interface CutLink {
  readonly from: string;
  readonly to: string;
}

/** @internal The injected faults that are in effect. Only the chaos runner knows them. */
export interface Faults {
  readonly cut: readonly CutLink[];
  readonly killed: readonly string[];
  readonly paused: readonly string[];
}

/** @internal One JSON line of the feed. The field `look` holds a node's report. */
export type LiveLine =
  | { readonly kind: 'node'; readonly node: string; readonly at: number; readonly look: State }
  /** The node did not respond. */
  | { readonly kind: 'silent'; readonly node: string; readonly at: number; readonly why: string }
  | { readonly kind: 'events'; readonly node: string; readonly events: readonly SeenEvent[] }
  /** Raft messages that the node sent to its peers. */
  | { readonly kind: 'messages'; readonly node: string; readonly messages: readonly SeenMessage[] }
  /** A note about an action on the cluster, such as an injected fault, and the faults in effect after it. */
  | { readonly kind: 'deed'; readonly at: number; readonly text: string; readonly faults?: Faults }
  /** The end of a polling round. */
  | { readonly kind: 'tick'; readonly at: number; readonly nodes: readonly string[] };

/** A viewer with this many unread bytes is disconnected. The page reconnects and resumes. */
export const MAX_UNREAD_BYTES = 4 * 1_048_576;
export const MAX_VIEWERS = 100;

/** @internal */
export interface Viewer {
  send(lines: string): void;
  end(): void;
}

/**
 * @internal Polls all nodes while at least one viewer is connected. Each round is fanned out to all viewers, so that
 * the load on the nodes does not grow with the number of viewers.
 */
export class LiveFeed {
  readonly #options: LiveFeedOptions;
  readonly #viewers = new Set<Viewer>();
  /**
   * For each node, the number of its newest event, and the id of the process start (`boot`) in which that number was
   * assigned.
   */
  readonly #seen = new Map<string, { boot: number; number: number }>();
  /** The nodes that have not answered their last poll, with the number of rounds that they have missed. */
  readonly #open = new Map<string, number>();
  #events: { readonly node: string; readonly seen: SeenEvent }[] = [];
  #notes: LiveLine[] = [];
  /** Election messages. */
  #votes: LiveLine[] = [];
  #cancel: Cancel | null = null;
  /** Lines buffered until the round ends, so that viewers get a round in one write. */
  #unsent: LiveLine[] = [];
  /** The nodes of the round in progress; null between rounds. */
  #round: readonly string[] | null = null;
  /** The output of the last round. */
  #last: { readonly at: number; readonly text: string } | null = null;

  constructor(options: LiveFeedOptions) {
    this.#options = options;
  }

  get viewers(): number {
    return this.#viewers.size;
  }

  /** Sends a viewer the history and subscribes it. Returns the function that unsubscribes it. */
  join(viewer: Viewer): () => void {
    const byNode = new Map<string, SeenEvent[]>();
    for (const { node, seen } of this.#events) byNode.set(node, [...(byNode.get(node) ?? []), seen]);
    const events = [...byNode].map(([node, seen]): LiveLine => ({ kind: 'events', node, events: seen }));
    const { clock } = this.#options;
    const isFresh = this.#last !== null && clock.monotonicNow() - this.#last.at < FRESH_MS;
    viewer.send(
      linesOf([...events, ...this.#notes, ...this.#votes]) + (isFresh ? (this.#last?.text ?? '') : ''),
    );
    this.#viewers.add(viewer);
    // Do not cut short a round that `prepare` started for this viewer.
    this.#cancel ??= clock.schedule(this.#round === null ? 0 : TICK_MS, () => this.#tick());
    return () => this.#viewers.delete(viewer);
  }

  /** Starts a round when the page is requested, so that data is ready when the viewer joins. */
  prepare(): void {
    if (this.#cancel === null && this.#round === null) this.#begin();
  }

  /** Publishes a note about an action on the cluster. */
  note(text: string, faults?: Faults): void {
    const at = this.#options.clock.wallNow();
    const note: LiveLine = { kind: 'deed', at, text, ...(faults === undefined ? {} : { faults }) };
    this.#notes = [...this.#notes, note].slice(-KEPT_NOTES);
    // Viewers that join later get the note from the history.
    if (this.#viewers.size > 0) this.#unsent.push(note);
  }

  #tick(): void {
    const { clock, isOver } = this.#options;
    // End the previous round if it still waits for slow nodes.
    this.#endRound();
    if (isOver()) for (const viewer of [...this.#viewers]) viewer.end();
    this.#cancel = this.#viewers.size === 0 ? null : clock.schedule(TICK_MS, () => this.#tick());
    if (this.#cancel !== null) this.#begin();
  }

  #begin(): void {
    const all = this.#options.probes?.() ?? [];
    this.#round = all.map(({ node }) => node);
    for (const probe of all) {
      const { node } = probe;
      const missed = this.#open.get(node);
      // A slow node is not polled again until it has responded.
      if (missed === undefined) void this.#probe(probe);
      else this.#open.set(node, missed + 1);
      if ((missed ?? 0) >= OVERDUE_ROUNDS)
        this.#unsent.push({ kind: 'silent', node, at: this.#options.clock.wallNow(), why: 'no answer' });
    }
  }

  /** Sends the buffered lines of the round, followed by its timestamp. */
  #endRound(): void {
    if (this.#round === null) return;
    const { clock } = this.#options;
    const tick: LiveLine = { kind: 'tick', at: clock.wallNow(), nodes: this.#round };
    const text = linesOf([...this.#unsent, tick]);
    this.#last = { at: clock.monotonicNow(), text };
    this.#unsent = [];
    this.#round = null;
    for (const viewer of [...this.#viewers]) viewer.send(text);
  }

  async #probe({ node, look }: NodeProbe): Promise<void> {
    const { clock } = this.#options;
    this.#open.set(node, 0);
    const before = this.#seen.get(node);
    try {
      const { events, messages, ...state } = await look(before?.number ?? 0);
      const isRestarted = before !== undefined && before.boot !== state.boot;
      this.#seen.set(node, {
        boot: state.boot,
        number: isRestarted
          ? 0
          : Math.max(before?.number ?? 0, ...[events, messages].map((all) => all.at(-1)?.number ?? 0)),
      });
      this.#unsent.push({ kind: 'node', node, at: clock.wallNow(), look: state });
      // The node has restarted, so `since` referred to the events of its previous process. The next round fetches all
      // events again.
      if (isRestarted) return;
      if (events.length > 0) this.#addEvents(node, events);
      if (messages.length > 0) this.#addMessages(node, messages);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      this.#unsent.push({ kind: 'silent', node, at: clock.wallNow(), why });
    } finally {
      this.#open.delete(node);
      if (this.#open.size === 0) this.#endRound();
    }
  }

  #addMessages(node: string, messages: readonly SeenMessage[]): void {
    this.#unsent.push({ kind: 'messages', node, messages });
    const votes = messages.filter(isOfElection);
    if (votes.length > 0)
      this.#votes = [...this.#votes, { kind: 'messages' as const, node, messages: votes }].slice(-KEPT_VOTES);
  }

  #addEvents(node: string, events: readonly SeenEvent[]): void {
    this.#events = [...this.#events, ...events.map((seen) => ({ node, seen }))].slice(-KEPT_EVENTS);
    this.#unsent.push({ kind: 'events', node, events });
  }
}

function linesOf(lines: readonly LiveLine[]): string {
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}
