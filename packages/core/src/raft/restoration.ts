import { invariant } from './invariant.ts';
import type { EntriesRequest, EntriesResponse } from './message.ts';
import type { RaftState } from './state.ts';
import { logIndex, type Entry, type LogIndex, type LogPosition, type NodeId, type Term } from './types.ts';

/*
 * A damaged log often still reveals which entries it held. The entries after the damage can be read, and all entries
 * between two entries of the same term belong to that term too. (The leader of that term created both entries, and a
 * leader never removes anything from its log. So a node that holds the later entry also holds the earlier entry and all
 * entries between them.)
 *
 * An entry is identified by its index and its term alone (log matching, Raft §5.3). So a damaged node can fetch its
 * missing entries from any peer that has them, even from another damaged node, and then holds the same log as before.
 *
 * This is the repair described in "Protocol-Aware Recovery for Consensus-Based Storage" (FAST '18, §3.4). A cluster in
 * which every node is damaged recovers as long as each entry is intact on at least one reachable node.
 */

/** Entries that are missing, all of one term. */
interface Gap {
  readonly from: LogIndex;
  readonly through: LogIndex;
  readonly term: Term;
}

/** Asks all other nodes for the entries that this node has lost. Called when the election timeout expires. */
export function seekLostEntries(state: RaftState): void {
  const gap = goOn(state);
  if (gap === null) return;
  for (const peer of state.peers) ask(state, peer, gap);
}

/** Answers with entries that were salvaged from beyond damage, or with entries from the log. */
export function handleEntriesRequest(state: RaftState, peer: NodeId, request: EntriesRequest): void {
  const { log, durability, config, out, salvaged } = state;
  const { from, through, entriesTerm } = request;
  const maxBytes = config.maxAppendBytes;
  const saved = runOf(salvaged, { from, through, term: entriesTerm }, maxBytes);
  if (saved.length > 0) {
    out.send(peer, { type: 'entries-response', term: state.term, from, entries: saved });
    return;
  }
  if (from <= log.base.index || from > durability.index || log.termAt(from) !== entriesTerm) return;
  const last = logIndex(Math.min(through, durability.index));
  out.push({ type: 'give-entries', to: peer, from, through: last, entriesTerm, maxBytes });
}

/** Appends the missing entries and the salvaged entries that follow them, and asks for the next gap. */
export function handleEntriesResponse(state: RaftState, peer: NodeId, response: EntriesResponse): void {
  if (!state.peers.includes(peer)) {
    state.ignore(peer, 'unknown_peer');
    return;
  }
  if (state.hasLiveLeader) return;
  const gap = goOn(state);
  if (gap === null || response.from !== gap.from) return;
  const taken = response.entries.filter(({ index, term }) => index <= gap.through && term === gap.term);
  if (taken[0]?.index !== gap.from) return;
  state.appendToLog(taken);
  const next = goOn(state);
  if (next !== null) ask(state, peer, next);
}

function ask({ out, term }: RaftState, peer: NodeId, gap: Gap): void {
  const { from, through } = gap;
  out.send(peer, { type: 'entries-request', term, from, through, entriesTerm: gap.term });
}

/** Appends the salvaged entries that directly follow the log. Returns the gap before the next salvaged entries. */
function goOn(state: RaftState): Gap | null {
  while (state.lost !== null) {
    const { last } = state.log;
    const place = state.salvaged.findIndex(({ index }) => index > last.index);
    const next = state.salvaged[place];
    if (next === undefined || !leadsTo(next, state.salvaged[place - 1], last)) return null;
    const from = logIndex(last.index + 1);
    if (next.index > from) return { from, through: logIndex(next.index - 1), term: next.term };
    state.appendToLog(contiguous(state.salvaged.slice(place)));
    invariant(state.log.last.index > last.index, 'a saved entry was not put back');
  }
  return null;
}

/**
 * Whether a log that ends at `last` is a prefix of the former log, which contained the salvaged entries `before` and
 * `next`.
 */
function leadsTo(next: LogPosition, before: LogPosition | undefined, last: LogPosition): boolean {
  const isKnown = before?.index === last.index && next.index === last.index + 1;
  return last.term === (isKnown ? before.term : next.term);
}

function contiguous(entries: readonly Entry[]): readonly Entry[] {
  const [first] = entries;
  const end = entries.findIndex(({ index }, offset) => index !== (first?.index ?? 0) + offset);
  return end < 0 ? entries : entries.slice(0, end);
}

/**
 * The salvaged entries from the start of a gap, until their data exceed `maxBytes`. If the gap's first entry is
 * available, it is always included.
 */
function runOf(saved: readonly Entry[], { from, through, term }: Gap, maxBytes: number): readonly Entry[] {
  const start = saved.findIndex(({ index }) => index === from);
  if (start < 0) return [];
  let bytes = 0;
  const run = contiguous(saved.slice(start));
  const end = run.findIndex((entry, offset) => {
    bytes += entry.data.byteLength;
    return entry.index > through || entry.term !== term || (bytes > maxBytes && offset > 0);
  });
  return end < 0 ? run : run.slice(0, end);
}
