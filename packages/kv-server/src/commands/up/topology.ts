import { z } from 'zod';

import type { UpOptions } from './up-options.ts';

/** How far the port for peers lies above that for clients. */
export const PEER_PORT_OFFSET = 100;
export const MAX_NODES = 15;
const HOST = '127.0.0.1';

/** The nodes of a local cluster and where they are: what `cluster.json` in its directory remembers. */
export interface Topology {
  /** So many began the cluster: n1, n2 and so on. */
  readonly nodes: number;
  /** The port of n1 for clients; n2 has the next one. */
  readonly basePort: number;
  /** Who was added later. */
  readonly joined: readonly string[];
  /** Who of those that began the cluster was removed; one that came back has joined. */
  readonly removed: readonly string[];
}

const names = z.array(z.string().regex(/^n[1-9]\d?$/)).default([]);
const schema = z.strictObject({
  nodes: z.int().min(1),
  basePort: z.int(),
  joined: names,
  removed: names,
});

/** Null if it is no site. */
export function parseTopology(text: string): Topology | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** As release 0.1.0 writes it, as long as the nodes are those of the beginning. */
export function formatTopology({ nodes, basePort, joined, removed }: Topology): string {
  const isChanged = joined.length > 0 || removed.length > 0;
  return `${JSON.stringify({ nodes, basePort, ...(isChanged ? { joined, removed } : {}) })}\n`;
}

/** Everybody who is there now, in order. */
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

/** A name that nobody has; null when there are as many nodes as there may be. */
export function freeName(topology: Topology): string | null {
  const taken = namesAt(topology);
  return namesOf(MAX_NODES).find((name) => !taken.includes(name)) ?? null;
}

/** Where clients reach a node. */
export function clientAddress({ basePort }: Topology, name: string): string {
  return `${HOST}:${basePort + numberOf(name) - 1}`;
}

function peerAddress({ basePort }: Topology, name: string): string {
  return `${HOST}:${basePort + PEER_PORT_OFFSET + numberOf(name) - 1}`;
}

/**
 * What a node is started with. Those who begin a cluster must all be told the same; once there is one, the data of a node say
 * more, and whoever has none is taken in by the others.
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

/** What is to be done with what was found in a directory and what was asked for. */
export type Plan =
  | {
      readonly ok: true;
      readonly topology: Topology;
      /** So many are added to the cluster. */ readonly missing: number;
    }
  | { readonly ok: false; readonly why: string };

/** Nodes that are missing can be added without harm. Nobody removes one who did not say which. */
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
      'and up removes no node by itself. Start it without --nodes, select the node to remove, and press x',
  };
}

function namesOf(count: number): string[] {
  return Array.from({ length: count }, (_, position) => `n${position + 1}`);
}

function numberOf(name: string): number {
  return Number(name.slice(1));
}
