import { plural } from '@seaworthy/porcupine/page';

import type { Frame, NodeSample } from './recording.ts';

/** A node that has not responded for this long is shown as unresponsive. */
const SILENT_MS = 1_500;

export function isSilent({ silentSince }: NodeSample, now: number): boolean {
  return silentSince !== null && now - silentSince >= SILENT_MS;
}

export interface ClusterSummary {
  readonly leader: string | null;
  readonly term: number;
  readonly voters: readonly string[];
  readonly up: readonly string[];
  /** Nodes that are up but that the leader cannot reach. */
  readonly cutOff: readonly string[];
  /** How many more voters may fail before the majority is lost; negative if it is lost. */
  readonly spare: number;
}

/**
 * The name under which a frame lists the member `id`. The two can differ, because in a chaos run a node keeps its name
 * when it rejoins with a new id.
 */
export function nameIn(nodes: Frame['nodes'], id: string): string {
  const named = [...nodes].find(([, { look }]) => look?.status.node === id)?.[0];
  return named ?? (nodes.get(id)?.look ? `former ${id}` : id);
}

/** Finds the leader and the remaining fault tolerance. Nodes are identified by their names in the frame. */
export function summaryOf({ nodes, at }: Frame): ClusterSummary {
  const up = [...nodes].filter(([, sample]) => sample.look !== null && !isSilent(sample, at));
  const statuses = up.flatMap(([, { look }]) => (look === null ? [] : [look.status]));
  // A partitioned node may still claim to be the leader of an older term.
  const leading = statuses.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];
  const newest = leading ?? [...statuses].sort((a, b) => b.last - a.last)[0];
  const voters = (newest?.voters ?? []).map((id) => nameIn(nodes, id));
  const names = up.map(([name]) => name);
  const peers = leading?.peers ?? [];
  const cutOff = names.filter((name) =>
    peers.some(({ id, recentlyActive }) => !recentlyActive && nameIn(nodes, id) === name),
  );
  const votersUp = voters.filter((name) => names.includes(name) && !cutOff.includes(name)).length;
  // The voters are unknown until a node has responded.
  const majority = Math.floor((voters.length || nodes.size) / 2) + 1;
  const leader = votersUp >= majority ? leading : undefined;
  return {
    leader: leader === undefined ? null : nameIn(nodes, leader.node),
    // Prefer the leader's own term. A candidate may already be in a later term, in which this node is not the leader.
    term: leader?.term ?? Math.max(0, ...statuses.map(({ term }) => term)),
    voters,
    up: names,
    cutOff,
    spare: votersUp - majority,
  };
}

/** The cluster's state in a sentence or two. */
export function headlineOf(frame: Frame): string {
  const { leader, term, voters, up, cutOff, spare } = summaryOf(frame);
  const all = frame.nodes.size;
  const apart = cutOff.length === 0 ? '' : `, ${cutOff.join(' and ')} cut off`;
  const reached = `${up.length === all ? `All ${plural(all, 'node')}` : `${up.length} of ${plural(all, 'node')}`} up${apart}`;
  if (leader === null)
    return spare < 0
      ? `${reached}. No majority, so writes and linearizable reads wait: start ${plural(-spare, 'more node')}.`
      : `No leader. ${reached}; an election usually takes under two seconds.`;
  if (voters.length === 1)
    return `${leader} leads term ${term}. A single voter tolerates no failure; add two more.`;
  const rest = spare === 0 ? 'no other may fail' : `${spare} more may fail`;
  return `${leader} leads term ${term}. ${reached}; ${rest}.`;
}

/** The diagram's text alternative for screen readers. */
export function inWords(frame: Frame): string {
  return `${plural(frame.nodes.size, 'node')}: ${[...frame.nodes]
    .map(
      ([node, sample]) =>
        `${node} ${isSilent(sample, frame.at) ? 'unresponsive' : (sample.look?.status.role ?? 'unknown')}`,
    )
    .join(', ')}`;
}
