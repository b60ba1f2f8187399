import { z } from 'zod';

import type { UpOptions } from './up-options.ts';

/** A node's peer port minus its client port. */
export const PEER_PORT_OFFSET = 100;
export const MAX_NODES = 15;
const HOST = '127.0.0.1';

/** The nodes and ports of a local cluster, as stored in its `cluster.json`. */
export interface Topology {
  /** The number of initial members: n1, n2 and so on. */
  readonly nodes: number;
  /** The client port of n1. Each further node has the next port. */
  readonly basePort: number;
  /** The nodes added later. */
  readonly joined: readonly string[];
  /** The initial members that were removed. If one is added again, it is also listed in `joined`. */
  readonly removed: readonly string[];
}

const names = z.array(z.string().regex(/^n[1-9]\d?$/)).default([]);
const schema = z.strictObject({
  nodes: z.int().min(1),
  basePort: z.int(),
  joined: names,
  removed: names,
});

/** Null if the text is not a valid topology. */
export function parseTopology(text: string): Topology | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

export function formatTopology({ nodes, basePort, joined, removed }: Topology): string {
  return `${JSON.stringify({ nodes, basePort, joined, removed })}\n`;
}

/** The names of the current nodes, in order. */
export function namesAt({ nodes, joined, removed }: Topology): readonly string[] {
  const founders = namesOf(nodes).filter((name) => !removed.includes(name));
  return [...founders, ...joined].sort((a, b) => numberOf(a) - numberOf(b));
}

export function withNode(topology: Topology, name: string): Topology {
  return { ...topology, joined: [...topology.joined, name] };
}

export function withoutNode(topology: Topology, name: string): Topology {
  const joined = topology.joined.filter((other) => other !== name);
  if (joined.length < topology.joined.length) return { ...topology, joined };
  return { ...topology, removed: [...topology.removed, name] };
}

/** The node whose flags name no peer, if there is one. */
export function loneNodeOf({ nodes, joined, removed }: Topology): string | null {
  return nodes === 1 && joined.length === 0 && removed.length === 0 ? 'n1' : null;
}

/** The first unused name; null if the cluster has `MAX_NODES` nodes. */
export function freeName(topology: Topology): string | null {
  const taken = namesAt(topology);
  return namesOf(MAX_NODES).find((name) => !taken.includes(name)) ?? null;
}

/** The address at which clients reach a node. */
export function clientAddress({ basePort }: Topology, name: string): string {
  return `${HOST}:${basePort + numberOf(name) - 1}`;
}

function peerAddress({ basePort }: Topology, name: string): string {
  return `${HOST}:${basePort + PEER_PORT_OFFSET + numberOf(name) - 1}`;
}

/**
 * The flags of a node. All initial members must get the same `--cluster`. Once the cluster exists, a node's
 * stored membership overrides that flag, and a node without data joins through its peers.
 */
export function flagsFor(topology: Topology, name: string): readonly string[] {
  const listed = [...new Set([...namesOf(topology.nodes), name])].map(
    (it) => `${it}=${peerAddress(topology, it)}`,
  );
  const others = namesAt(topology).filter((other) => other !== name);
  const isChanged = topology.joined.length > 0 || topology.removed.length > 0;
  return [
    ...['--node-id', name, '--cluster-id', 'local', '--cluster', listed.join(',')],
    ...(isChanged && others.length > 0
      ? ['--join', others.map((it) => peerAddress(topology, it)).join(',')]
      : []),
    ...['--listen-clients', clientAddress(topology, name), '--listen-peers', peerAddress(topology, name)],
  ];
}

/** The topology to start, reconciled from `cluster.json` and the flags. */
export type Plan =
  | {
      readonly ok: true;
      readonly topology: Topology;
      /** The number of nodes to add. */
      readonly missing: number;
    }
  | { readonly ok: false; readonly why: string };

/** Plans to add missing nodes. It never removes nodes, because `--nodes` does not say which nodes to remove. */
export function planFor(
  found: Topology | null,
  { nodes, basePort, given }: Pick<UpOptions, 'nodes' | 'basePort' | 'given'>,
): Plan {
  if (found === null) return { ok: true, topology: { nodes, basePort, joined: [], removed: [] }, missing: 0 };
  const there = namesAt(found);
  const topology = given.basePort ? { ...found, basePort } : found;
  if (!given.nodes) return { ok: true, topology, missing: 0 };
  if (nodes >= there.length) return { ok: true, topology, missing: nodes - there.length };
  return {
    ok: false,
    why:
      `nodes: expected ${there.length} or more, got ${nodes} (flag --nodes): the cluster has ${there.join(', ')}, ` +
      'and up never removes a node automatically. Start it without --nodes, select the node to remove, and press x',
  };
}

function namesOf(count: number): string[] {
  return Array.from({ length: count }, (_, position) => `n${position + 1}`);
}

function numberOf(name: string): number {
  return Number(name.slice(1));
}
