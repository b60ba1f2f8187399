import { nodeId, type NodeId } from '@seaworthy/core';
import { INITIAL_SETTINGS, type Address, type KvServerOptions } from '@seaworthy/kv-server';

import type { Limits, Plan } from '../plan.ts';

/** The bootstrap flags with which a server is started. A node's host name is its name. */
export type LaunchMode =
  /** `--cluster` with this member list. */
  | { readonly type: 'listed'; readonly members: readonly NodeId[] }
  /** No flags: a single-node cluster. */
  | { readonly type: 'alone' }
  /** `--cluster NAME --expect N`, where the name resolves to `at`. */
  | { readonly type: 'found'; readonly expect: number; readonly at: readonly NodeId[] }
  /** `--join` names members; without any, it is `--wait-to-be-added`. */
  | { readonly type: 'joins'; readonly by: readonly NodeId[]; readonly as: 'voter' | 'learner' }
  /** A program will add the node by `changeMembership`. */
  | { readonly type: 'waits'; readonly members: readonly NodeId[] };

const PORT = 1;

/**
 * The `--expect` of a cluster whose DNS name resolves to more nodes than that, as after growing. It is a
 * minority of the nodes, so that as many disks can be emptied without losing the cluster. Null if the plan
 * has no such name.
 */
export function outgrownExpect({ size, changedBy, byName, isOld }: Plan): number | null {
  const hasName = changedBy === 'operators' && byName === true && isOld !== true;
  return hasName && size >= 3 ? Math.floor((size - 1) / 2) : null;
}

export function addressOf(host: string): string {
  return `${host}:${PORT}`;
}

export function launchOptions(launch: LaunchMode, name: NodeId): Partial<KvServerOptions> {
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

/** The limits of a plan as server options. */
export function limitOptions({ spareBytes, chunkBytes, ...limits }: Limits): Partial<KvServerOptions> {
  const { segmentBytes: _segmentBytes, ...settings } = limits;
  return {
    settings: { ...INITIAL_SETTINGS, ...settings },
    layout: { spareBytes, chunkBytes },
  };
}
