import type { Faults, LiveLine, State } from '../api/live/live-feed.ts';
import type { SeenEvent } from '../health/event-ring.ts';
import { EventFormatter } from './event-formatter.ts';
import { firstAfter } from './first-after.ts';
import { MessageLog } from './message-log.ts';

/** A node as it was last seen. */
export interface NodeSample {
  /** The time of the sample, by the clock of the server that took it. */
  readonly at: number;
  /** The node's last report; null if it never responded. */
  readonly look: State | null;
  /** When the node stopped responding; null while it responds. */
  readonly silentSince: number | null;
  readonly why: string;
}

/** The cluster at a moment. */
export interface Frame {
  readonly at: number;
  readonly nodes: ReadonlyMap<string, NodeSample>;
  /** Whether the time since the previous frame was not seen. */
  readonly isAfterGap?: boolean;
}

/** An event as readable text. */
export interface FormattedEvent {
  readonly at: number;
  readonly node: string;
  readonly type: string;
  readonly text: string;
  /** Whether the event is part of an election. An election ends too quickly to be followed live. */
  readonly isElection: boolean;
}

/** Downsampling: frames younger than `youngerThan` are kept at one per `every` milliseconds. */
const DETAIL = [
  { youngerThan: 120_000, every: 0 },
  { youngerThan: 3_600_000, every: 1_000 },
  { youngerThan: 86_400_000, every: 60_000 },
] as const;
const MAX_EVENTS = 10_000;
/** The feed ticks four times a second. If two ticks are further apart than this, the time between them was not seen. */
export const GAP_MS = 3_000;
/** The same limit for the part of a saved recording that has one frame per minute. */
const THINNED_GAP_MS = 125_000;

/** A line of the feed or of a file. Downsampling would hide a short gap, so a file marks each gap. */
export type RecordedLine = LiveLine & { readonly isAfterGap?: true };

/** The history of a cluster. Every view is a function of the recording and a point in time. */
export class Recording {
  readonly #nodes = new Map<string, NodeSample>();
  /** The keys of known events, to drop duplicates. */
  readonly #seen = new Set<string>();
  readonly #raw: { readonly node: string; readonly seen: SeenEvent }[] = [];
  readonly #notes: Extract<LiveLine, { readonly kind: 'deed' }>[] = [];
  #frames: Frame[] = [];
  /** A cache of the formatted events, which is reset to null when a new event arrives. */
  #formatted: readonly FormattedEvent[] | null = null;
  /** Whether the next frame follows a gap. */
  #isInterrupted = false;
  /** The frames before this time were downsampled to one per minute before they were added. */
  #thinnedBefore = -Infinity;
  readonly messages = new MessageLog();

  /** Rebuilds a recording from the lines of a file. */
  static of(lines: readonly RecordedLine[]): Recording {
    const recording = new Recording();
    recording.#thinnedBefore =
      (lines.findLast((line) => line.kind === 'tick')?.at ?? 0) - DETAIL[1].youngerThan;
    for (const line of lines) recording.add(line);
    return recording;
  }

  get frames(): readonly Frame[] {
    return this.#frames;
  }

  get formatted(): readonly FormattedEvent[] {
    return (this.#formatted ??= formatAll(this.#raw, this.#notes));
  }

  get from(): number {
    return this.#frames[0]?.at ?? 0;
  }

  get to(): number {
    return this.#frames.at(-1)?.at ?? 0;
  }

  /** The cluster as it was last seen, however long ago that is. */
  get latest(): Frame | null {
    return this.#frames.at(-1) ?? null;
  }

  /** Notes that the feed has ended, so that the time until the next frame is not seen. */
  interrupt(): void {
    this.#isInterrupted = true;
  }

  add(line: RecordedLine): void {
    switch (line.kind) {
      case 'node':
        this.#nodes.set(line.node, { at: line.at, look: line.look, silentSince: null, why: '' });
        return;
      case 'silent': {
        const before = this.#nodes.get(line.node);
        const silentSince = before?.silentSince ?? line.at;
        this.#nodes.set(line.node, {
          at: before?.at ?? line.at,
          look: before?.look ?? null,
          silentSince,
          why: line.why,
        });
        return;
      }
      case 'events':
        return this.#addEvents(line.node, line.events);
      case 'messages':
        return this.messages.add(line.node, line.messages);
      case 'deed':
        if (this.#notes.some(({ at, text }) => at === line.at && text === line.text)) return;
        this.#notes.push(line);
        this.#formatted = null;
        return;
      case 'tick':
        if (line.isAfterGap === true) this.interrupt();
        return this.#addFrame(line.at, line.nodes);
    }
  }

  /** The last frame up to a moment, or else the first frame. See {@link hasSeen} for whether it describes that moment. */
  frameAt(moment: number): Frame | null {
    return this.#frames[Math.max(0, firstAfter(this.#frames, moment) - 1)] ?? null;
  }

  /** Whether the recording covers a moment. Nothing is known about the cluster at any other. */
  hasSeen(moment: number): boolean {
    const next = firstAfter(this.#frames, moment);
    const [before, after] = [this.#frames[next - 1], this.#frames[next]];
    return (
      before !== undefined && (before.at === moment || (after !== undefined && after.isAfterGap !== true))
    );
  }

  /**
   * The cluster at a moment, or null if the moment was not seen. Unlike {@link frameAt}, it has roles and terms that
   * are exact to the millisecond. This matters because nodes are sampled only four times a second, and an election can
   * fit between two samples.
   */
  stillAt(moment: number): Frame | null {
    const frame = this.frameAt(moment);
    if (frame === null || !this.hasSeen(moment)) return null;
    const nodes = new Map(frame.nodes);
    for (const { node, seen } of this.#raw) {
      const sample = nodes.get(node);
      const { at, event } = seen;
      if (event.type !== 'role' || !sample?.look || at <= sample.at || at > moment) continue;
      const { role, term, leader } = event;
      const status = { ...sample.look.status, role, term, leader };
      nodes.set(node, { ...sample, look: { ...sample.look, status } });
    }
    return { at: frame.at, nodes };
  }

  /**
   * The injected faults at a moment, or null if the feed does not report faults. A server's feed never reports them.
   */
  faultsAt(moment: number): Faults | null {
    return this.#notes.findLast(({ at, faults }) => at <= moment && faults !== undefined)?.faults ?? null;
  }

  /** Serializes the recording as feed lines that rebuild it. */
  *lines(): Generator<RecordedLine, void, undefined> {
    for (const { node, seen } of this.#raw) yield { kind: 'events', node, events: [seen] };
    yield* this.#notes;
    yield* this.messages.lines();
    let before: Frame['nodes'] = new Map();
    for (const { at, nodes, isAfterGap } of this.#frames) {
      for (const [node, sample] of nodes) {
        if (before.get(node) === sample) continue;
        const { look, silentSince, why } = sample;
        if (look !== null) yield { kind: 'node', node, at: sample.at, look };
        if (silentSince !== null) yield { kind: 'silent', node, at: silentSince, why };
      }
      yield { kind: 'tick', at, nodes: [...nodes.keys()], ...(isAfterGap === true && { isAfterGap }) };
      before = nodes;
    }
  }

  #addFrame(at: number, members: readonly string[]): void {
    // Drop removed members, so that they are not shown as unresponsive.
    for (const node of this.#nodes.keys()) if (!members.includes(node)) this.#nodes.delete(node);
    if (this.#nodes.size === 0) return;
    const last = this.latest;
    if (last !== null && at - last.at > (last.at < this.#thinnedBefore ? THINNED_GAP_MS : GAP_MS))
      this.interrupt();
    const isAfterGap = last !== null && this.#isInterrupted;
    if (isAfterGap && !this.#resume(last, at)) return;
    // The frames must stay in order, even if the server's clock was set back.
    const isReplaced = (frame: Frame): boolean => frame.at >= at;
    const replaced =
      last !== null && isReplaced(last) ? this.#frames.splice(this.#frames.findIndex(isReplaced)) : [];
    this.#frames.push({
      at,
      nodes: new Map(this.#nodes),
      isAfterGap: isAfterGap || replaced[0]?.isAfterGap === true,
    });
    this.#isInterrupted = false;
    if (this.#frames.length % 100 === 0) this.#frames = thin(this.#frames, at);
  }

  /** Forgets what the nodes reported before a gap. Returns false until every node has been polled again. */
  #resume(last: Frame, at: number): boolean {
    if ([...this.#nodes].some(([node, sample]) => sample === last.nodes.get(node))) return false;
    for (const [node, { silentSince, why }] of this.#nodes)
      if (silentSince !== null) this.#nodes.set(node, { at, look: null, silentSince: at, why });
    return true;
  }

  #addEvents(node: string, events: readonly SeenEvent[]): void {
    for (const seen of events) {
      const name = `${node} ${seen.at} ${seen.number}`;
      if (this.#seen.has(name)) continue;
      this.#seen.add(name);
      this.#raw.push({ node, seen });
      this.#formatted = null;
    }
  }
}

function thin(frames: readonly Frame[], now: number): Frame[] {
  let last = -Infinity;
  return frames.filter(({ at, isAfterGap }, position) => {
    const detail = DETAIL.find(({ youngerThan }) => now - at < youngerThan);
    const bordersGap = isAfterGap === true || frames[position + 1]?.isAfterGap === true;
    if (detail === undefined || (at - last < detail.every && !bordersGap)) return false;
    last = at;
    return true;
  });
}

/**
 * Formats all events again in chronological order, because an event's text depends on which node was the leader at the
 * time.
 */
function formatAll(
  raw: readonly { readonly node: string; readonly seen: SeenEvent }[],
  notes: readonly { readonly at: number; readonly text: string }[],
): readonly FormattedEvent[] {
  const formatter = new EventFormatter();
  const last = new Map<string, string>();
  const formatted = [...raw]
    .sort((a, b) => a.seen.at - b.seen.at || a.seen.number - b.seen.number)
    .slice(-MAX_EVENTS)
    .flatMap(({ node, seen: { at, event } }): readonly FormattedEvent[] => {
      const text = formatter.format(node, event);
      if (text === null || last.get(node) === text) return [];
      last.set(node, text);
      const isElection = event.type === 'role' && event.role !== 'follower';
      return [{ at, node, type: event.type, text, isElection }];
    });
  if (notes.length === 0) return formatted;
  const done = notes.map(({ at, text }): FormattedEvent => ({
    at,
    node: 'nemesis',
    type: 'deed',
    text,
    isElection: false,
  }));
  return [...formatted, ...done].sort((a, b) => a.at - b.at);
}
