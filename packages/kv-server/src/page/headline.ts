import { plural } from '@seaworthy/porcupine/page';

import type { Frame, NodeSample } from './recording.ts';

/** Whoever did not answer for so long is taken for silent. */
const SILENT_MS = 1_500;

export function isSilent({ silentSince }: NodeSample, now: number): boolean {
  return silentSince !== null && now - silentSince >= SILENT_MS;
}

export interface ClusterSummary {
  readonly leader: string | null;
  readonly term: number;
  readonly voters: readonly string[];
  readonly up: readonly string[];
  /** Up, but the leader does not hear them. */
  readonly cutOff: readonly string[];
  /** Of the voters that are up and not cut off, so many may fail. */
  readonly spare: number;
}

/** Who leads, and how many more may fail. */
export function summaryOf({ nodes, at }: Frame): ClusterSummary {
  const up = [...nodes].filter(([, sample]) => sample.look !== null && !isSilent(sample, at));
  const looks = up.flatMap(([, { look }]) => (look === null ? [] : [look.status]));
  // Who was cut off may still take itself for the leader, of an older term.
  const leading = looks.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];
  const newest = leading ?? [...looks].sort((a, b) => b.last - a.last)[0];
  const voters = newest?.voters ?? [];
  const names = up.map(([name]) => name);
  const peers = leading?.peers ?? [];
  const cutOff = names.filter((name) =>
    peers.some(({ id, recentlyActive }) => id === name && !recentlyActive),
  );
  const votersUp = voters.filter((name) => names.includes(name) && !cutOff.includes(name)).length;
  // Who votes is not known as long as nobody has answered.
  const majority = Math.floor((voters.length || nodes.size) / 2) + 1;
  return {
    leader: leading !== undefined && votersUp >= majority ? leading.node : null,
    term: Math.max(0, ...looks.map(({ term }) => term)),
    voters,
    up: names,
    cutOff,
    spare: votersUp - majority,
  };
}

/** What matters most, in a sentence or two. */
export function headlineOf(frame: Frame): string {
  const { leader, term, voters, up, cutOff, spare } = summaryOf(frame);
  const all = frame.nodes.size;
  const apart = cutOff.length === 0 ? '' : `, ${cutOff.join(' and ')} cut off`;
  const reached = `${up.length === all ? `All ${plural(all, 'node')}` : `${up.length} of ${plural(all, 'node')}`} up${apart}`;
  if (leader === null)
    return spare < 0
      ? `${reached}. Writes wait, and so do reads that must be current: start ${plural(-spare, 'more node')}.`
      : `Nobody leads at the moment. ${reached}; an election takes less than a second or two.`;
  if (voters.length === 1)
    return `${leader} leads term ${term}. One node votes: nothing may fail. Add two more.`;
  const rest = spare === 0 ? 'no other may fail' : `${spare} more may fail`;
  return `${leader} leads term ${term}. ${reached}; ${rest}.`;
}

/** For whoever cannot see the picture. */
export function inWords(frame: Frame): string {
  return `${plural(frame.nodes.size, 'node')}: ${[...frame.nodes]
    .map(
      ([node, sample]) =>
        `${node} ${isSilent(sample, frame.at) ? 'silent' : (sample.look?.status.role ?? 'unknown')}`,
    )
    .join(', ')}`;
}
