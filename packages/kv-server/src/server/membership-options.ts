import { nodeId, type NodeId } from '@seaworthy/core';
import {
  type Address,
  type BootstrapMode,
  formatAddress,
  isWildcard,
  type MembershipOptions,
} from '@seaworthy/replica/internal';

import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { VERSION } from '../version.ts';
import type { CompleteOptions } from './server-options.ts';

/** The members that the options name; without any, this node alone. */
export function membersIn({ members, id, listenPeers }: CompleteOptions): ReadonlyMap<NodeId, Address> {
  if (members === undefined) return new Map([[id, listenPeers]]);
  return new Map([...members].map(([name, address]) => [nodeId(name), address]));
}

/** Whether no option names other nodes. */
export function isAlone({ members, discover, join }: CompleteOptions): boolean {
  return (members?.size ?? 1) < 2 && discover === undefined && join === undefined;
}

/**
 * Derives the membership options from the server's. `listening` returns the actual address of the peer
 * listener.
 */
export function membershipOptions(
  options: CompleteOptions,
  members: ReadonlyMap<NodeId, Address>,
  listening: () => Address,
): Omit<MembershipOptions, 'clientUrl' | 'level' | 'report' | 'onRefused'> {
  const { id, clusterId, peerDetectionMs, clock, random, onWarning, onRemoved } = options;
  const listed = new Map([...members].map(([name, address]) => [name as string, formatAddress(address)]));
  const { advertisePeers = members.get(id) } = options;
  const isAsListed = advertisePeers === undefined || formatAddress(advertisePeers) === listed.get(id);
  return {
    name: id,
    newestLevel: NEWEST_LEVEL,
    release: VERSION,
    clusterId,
    address: () => advertised(advertisePeers, listening),
    listening: isAsListed ? listening : null,
    listed,
    mode: bootstrapModeOf(options, listed),
    peerDetectionMs,
    clock,
    random,
    onWaiting: (message) => onWarning({ component: 'server', code: 'waiting', message }),
    onRemoved: onRemoved ?? null,
  };
}

/** How the node finds or forms its cluster while it has no data. */
function bootstrapModeOf(
  { join, joinAs, discover }: CompleteOptions,
  members: ReadonlyMap<string, string>,
): BootstrapMode {
  if (join?.length === 0) return { kind: 'invited' };
  if (join !== undefined) return { kind: 'joining', addresses: join, role: joinAs, replaces: null };
  if (discover !== undefined) return { kind: 'expected', count: discover.expect, find: discover.find };
  return { kind: 'listed', members };
}

/**
 * The address to advertise. Port 0 and wildcard hosts are useless to peers, so the bound address replaces
 * them.
 */
function advertised(given: Address | undefined, listening: () => Address): string {
  if (given !== undefined && given.port !== 0 && !isWildcard(given.host)) return formatAddress(given);
  const { host, port } = listening();
  return formatAddress({ host: isWildcard(host) ? '127.0.0.1' : host, port });
}
