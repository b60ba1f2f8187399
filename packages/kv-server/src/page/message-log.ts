import type { LiveLine } from '../api/live/live-feed.ts';
import { isOfElection, type SeenMessage } from '../health/message-ring.ts';
import { firstAfter } from './first-after.ts';

export interface Sent extends SeenMessage {
  readonly from: string;
}

/**
 * The most messages that are kept for each node. Beyond this number, old messages are dropped, and election messages
 * are dropped last.
 */
const MAX_PER_NODE = 8_000;

/** The sampled Raft messages between nodes. */
export class MessageLog {
  /** The messages of each sender, oldest first. */
  readonly #sent = new Map<string, readonly Sent[]>();
  readonly #newest = new Map<string, SeenMessage>();

  add(from: string, messages: readonly SeenMessage[]): void {
    // After a reconnect, the feed may repeat messages.
    const newest = this.#newest.get(from);
    const updates = messages.filter(
      ({ at, number }) => newest === undefined || number > newest.number || at > newest.at,
    );
    const last = updates.at(-1);
    if (last === undefined) return;
    this.#newest.set(from, last);
    // Sort the messages, because the sender's clock may have been set back.
    const all = [...(this.#sent.get(from) ?? []), ...updates.map((message) => ({ ...message, from }))].sort(
      (a, b) => a.at - b.at,
    );
    this.#sent.set(from, all.length > MAX_PER_NODE ? forget(all) : all);
  }

  /** The messages sent in (`after`, `upTo`], in order. */
  between(after: number, upTo: number): readonly Sent[] {
    return [...this.#sent.values()]
      .flatMap((all) => all.slice(firstAfter(all, after), firstAfter(all, upTo)))
      .sort((a, b) => a.at - b.at || a.number - b.number);
  }

  *lines(): Generator<LiveLine, void, undefined> {
    for (const [node, messages] of this.#sent) yield { kind: 'messages', node, messages };
  }
}

function forget(all: readonly Sent[]): readonly Sent[] {
  const half = all.length - MAX_PER_NODE / 2;
  return [...all.slice(0, half).filter(isOfElection), ...all.slice(half)].slice(-MAX_PER_NODE);
}
