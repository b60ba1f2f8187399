import { nodeId, type NodeId } from '@seaworthy/core';

import type { ClusterPlan } from '../plan.ts';

/** The bootstrap flags with which a server is started. A node's host name is its name. */
export type LaunchMode =
  /** `--cluster` with this member list. */
  | { readonly type: 'listed'; readonly members: readonly NodeId[] }
  /** No flags: a single-node cluster. */
  | { readonly type: 'alone' }
  /** `--cluster NAME --expect N`, where the name resolves to `at`. */
  | { readonly type: 'found'; readonly expect: number; readonly at: readonly NodeId[] }
  /** `--join` with the members in `by`. If `by` is empty, the flag is `--wait-to-be-added` instead. */
  | { readonly type: 'joins'; readonly by: readonly NodeId[]; readonly as: 'voter' | 'learner' }
  /** A program will add the node by `changeMembership`. */
  | { readonly type: 'waits'; readonly members: readonly NodeId[] };

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A {@link LaunchMode} as the options of a member. */
export interface LaunchOptions {
  readonly members?: ReadonlyMap<string, Address>;
  readonly discover?: { readonly expect: number; readonly find: () => Promise<readonly string[]> };
  readonly join?: readonly string[];
  readonly joinAs?: 'voter' | 'learner';
  readonly waitToBeAdded?: boolean;
}

const PORT = 1;

/**
 * The `--expect` value for a cluster whose DNS name resolves to more nodes than expected, as happens after a cluster
 * has grown. The value is a minority of the nodes, so that this many disks can be emptied without losing the cluster.
 * Null if the plan has no such DNS name, or if that minority is one node, since `--expect 1` allows no other member.
 */
export function outgrownExpect({ size, changedBy, byName }: ClusterPlan): number | null {
  const hasName = changedBy === 'operators' && byName === true;
  return hasName && size >= 5 ? Math.floor((size - 1) / 2) : null;
}

export function addressOf(host: string): string {
  return `${host}:${PORT}`;
}

export function launchOptions(launch: LaunchMode, name: NodeId): LaunchOptions {
  switch (launch.type) {
    case 'listed':
      return { members: listOf(launch.members) };
    case 'alone':
      return {};
    case 'found':
      return {
        discover: { expect: launch.expect, find: () => Promise.resolve(launch.at.map(addressOf)) },
      };
    case 'joins':
      return { join: launch.by.map(addressOf), joinAs: launch.as };
    case 'waits':
      return { members: listOf([...launch.members, name]), waitToBeAdded: true };
  }
}

/** Whether an empty node with these flags forms a cluster alone. Such a node admits no member. */
export function namesNoPeer(launch: LaunchMode): boolean {
  if (launch.type === 'listed') return launch.members.length < 2;
  return launch.type === 'alone' || (launch.type === 'found' && launch.expect < 2);
}

/** The hosts that the flags name. */
export function hostsIn(launch: LaunchMode): readonly NodeId[] {
  if ('members' in launch) return launch.members;
  if (launch.type === 'found') return launch.at;
  return launch.type === 'joins' ? launch.by : [];
}

function listOf(names: readonly NodeId[]): ReadonlyMap<string, Address> {
  return new Map(names.map((name) => [name as string, { host: name, port: PORT }]));
}

export function hostsTo(count: number): readonly NodeId[] {
  return Array.from({ length: count }, (_, position) => nodeId(`n${position + 1}`));
}

type Timing = 'heartbeatMs' | 'electionTimeoutMs' | 'forwardProposals';
type Sizes = 'snapshotEveryEntries' | 'keepEntries' | 'maxAppendBytes' | 'maxLogMemoryBytes';

/** The Raft settings of a plan, as the options of a member. */
export interface RaftOptions extends Pick<ClusterPlan, Timing | Sizes> {
  readonly leases?: { readonly maxClockDrift: number };
}

export function raftOptions(plan: ClusterPlan): RaftOptions {
  const { heartbeatMs, electionTimeoutMs, snapshotEveryEntries, keepEntries } = plan;
  const { forwardProposals, maxAppendBytes, maxLogMemoryBytes, leaseDrift } = plan;
  return {
    heartbeatMs,
    electionTimeoutMs,
    snapshotEveryEntries,
    keepEntries,
    forwardProposals,
    maxAppendBytes,
    maxLogMemoryBytes,
    ...(leaseDrift === null ? {} : { leases: { maxClockDrift: leaseDrift } }),
  };
}
