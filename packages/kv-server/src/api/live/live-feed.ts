import type { Cancel, Clock } from '@seaworthy/core';

import type { SeenEvent } from '../../health/event-ring.ts';
import { isOfElection, type SeenMessage } from '../../health/message-ring.ts';
import type { NodeProbe, NodeReport } from '../../health/node-report.ts';

/** @internal */
export interface LiveFeedOptions {
  readonly clock: Clock;
  /** This node, and the others as far as they are known. Default: none. */
  readonly probes?: () => readonly NodeProbe[];
  /** @deprecated Use {@link LiveFeedOptions.probes}. */
  readonly sights?: () => readonly NodeProbe[];
  /** Whether the server stops, so that nobody can watch any longer. */
  readonly isOver: () => boolean;
}

/** How often those who watch hear of the nodes. */
const TICK_MS = 250;
/** A picture that is no older is shown to those who come, until there is a new one. */
const FRESH_MS = 1_000;
/** What is remembered for those who come later, of all nodes. */
const KEPT_EVENTS = 4_000;
const KEPT_NOTES = 500;
const KEPT_VOTES = 500;

/** A node without what happened there. */
export type State = Omit<NodeReport, 'events' | 'messages'>;

/** @internal What viewers are sent, a line of JSON each. */
export type LiveLine =
  | { readonly kind: 'node'; readonly node: string; readonly at: number; readonly look: State }
  /** It did not answer. */
  | { readonly kind: 'silent'; readonly node: string; readonly at: number; readonly why: string }
  | { readonly kind: 'events'; readonly node: string; readonly events: readonly SeenEvent[] }
  /** What it sent to others. */
  | { readonly kind: 'messages'; readonly node: string; readonly messages: readonly SeenMessage[] }
  /** Something that was done to the cluster, in words. */
  | { readonly kind: 'deed'; readonly at: number; readonly text: string }
  /** All nodes were looked at. */
  | { readonly kind: 'tick'; readonly at: number; readonly nodes: readonly string[] };

/** So much may a viewer leave unread before it is ended; it comes back and goes on. */
export const MAX_UNREAD_BYTES = 4 * 1_048_576;
export const MAX_VIEWERS = 100;

/** @internal */
export interface Viewer {
  send(lines: string): void;
  end(): void;
}

/** @internal Looks at all nodes as long as somebody watches: once for all of them, however many they are. */
export class LiveFeed {
  readonly #options: LiveFeedOptions;
  readonly #viewers = new Set<Viewer>();
  /** The newest event of each node, and the start of its process that it belongs to. */
  readonly #seen = new Map<string, { boot: number; number: number }>();
  readonly #open = new Set<string>();
  #events: { readonly node: string; readonly seen: SeenEvent }[] = [];
  #notes: LiveLine[] = [];
  /** Messages that decided who leads. */
  #votes: LiveLine[] = [];
  #cancel: Cancel | null = null;
  /** What viewers are not sent yet: they get all of a round in one piece. */
  #unsent: LiveLine[] = [];
  /** The nodes of the round that is not over; null between rounds. */
  #round: readonly string[] | null = null;
  /** What the last round told. */
  #last: { readonly at: number; readonly text: string } | null = null;

  constructor(options: LiveFeedOptions) {
    this.#options = options;
  }

  get viewers(): number {
    return this.#viewers.size;
  }

  /** Sends somebody what is known, and then what happens. Returns what ends it. */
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
    // A round that was begun for this viewer goes on.
    this.#cancel ??= clock.schedule(this.#round === null ? 0 : TICK_MS, () => this.#tick());
    return () => this.#viewers.delete(viewer);
  }

  /** Somebody is about to join, and is to find a picture. */
  prepare(): void {
    if (this.#cancel === null && this.#round === null) this.#begin();
  }

  /** Tells that something was done to the cluster. */
  note(text: string): void {
    const note: LiveLine = { kind: 'deed', at: this.#options.clock.wallNow(), text };
    this.#notes = [...this.#notes, note].slice(-KEPT_NOTES);
    // Whoever comes later is told of it then.
    if (this.#viewers.size > 0) this.#unsent.push(note);
  }

  #tick(): void {
    const { clock, isOver } = this.#options;
    // Some were slow.
    this.#endRound();
    if (isOver()) for (const viewer of [...this.#viewers]) viewer.end();
    this.#cancel = this.#viewers.size === 0 ? null : clock.schedule(TICK_MS, () => this.#tick());
    if (this.#cancel !== null) this.#begin();
  }

  #begin(): void {
    const all = this.#options.probes?.() ?? this.#options.sights?.() ?? [];
    this.#round = all.map(({ node }) => node);
    // Whoever is slow is asked again when it has answered.
    for (const probe of all) if (!this.#open.has(probe.node)) void this.#probe(probe);
  }

  /** Sends what was seen, with the moment that it belongs to. */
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
    this.#open.add(node);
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
      // What came before the restart was counted by another process: all is asked for again.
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
