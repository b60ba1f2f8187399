import type { PeerFacts, RaftNode, Transport } from '@seaworthy/core';
import { membersOf, type PeerHooks, roleOfUnstarted } from '@seaworthy/replica/internal';

import { settingsWithin } from '../admission/memory-budget.ts';
import type { Settings } from '../machine/entries/settings.ts';

/** The handshake field in which a node reports its memory for the replicated state, in bytes. */
const FACT = 'stateMemory';

/** Adds this node's memory, if known, to its peer handshake. */
export function withMemoryFact(hooks: PeerHooks, stateMemory: number | null): PeerHooks {
  if (stateMemory === null) return hooks;
  return { ...hooks, facts: () => ({ ...hooks.facts(), [FACT]: String(stateMemory) }) };
}

/** The handshake facts of each other member; undefined for one that this process has not met. */
export function factsOfOthers(
  node: Pick<RaftNode<unknown>, 'id' | 'status'> | null,
  transport: Pick<Transport, 'peerFacts'> | null,
): readonly (PeerFacts | undefined)[] {
  if (node === null || transport === null) return [undefined];
  return membersOf(node.status().configuration)
    .filter((id) => id !== node.id && roleOfUnstarted(id) === null)
    .map((id) => transport.peerFacts(id));
}

/** What the leader knows when it chooses the limits of the cluster. */
export interface MemoryView {
  /** The leader's own memory for the replicated state. */
  readonly stateMemory: number;
  readonly others: readonly (PeerFacts | undefined)[];
  /** The settings that hold now. */
  readonly current: Settings;
}

/** `settings` with unset limits filled in for the member with the least memory. */
export function fitToMembers(settings: Settings, { stateMemory, others, current }: MemoryView): Settings {
  // A member of an earlier release reports nothing, and is assumed to be no smaller than the rest.
  const reported = others.flatMap((facts) =>
    /^\d{1,15}$/.test(facts?.[FACT] ?? '') ? Number(facts?.[FACT]) : [],
  );
  const fitted = settingsWithin(Math.min(stateMemory, ...reported), settings);
  if (!others.includes(undefined)) return fitted;
  // The absent member may be the smallest, and must be able to rejoin, so no limit rises meanwhile.
  const noHigher = (name: 'quotaBytes' | 'maxAnswerMemoryBytes'): number =>
    settings[name] ?? Math.min(fitted[name] ?? Infinity, current[name] || Infinity);
  const { historyPoolBytes: pool } = fitted;
  return {
    ...fitted,
    ...(pool === undefined ? {} : { historyPoolBytes: Math.min(pool, current.historyPoolBytes ?? Infinity) }),
    quotaBytes: noHigher('quotaBytes'),
    maxAnswerMemoryBytes: noHigher('maxAnswerMemoryBytes'),
  };
}
