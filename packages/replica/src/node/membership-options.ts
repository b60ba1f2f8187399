import { nodeId, type NodeId } from '@seaworthy/core';

import type { BootstrapMode } from '../membership/bootstrap.ts';
import { peerTimeoutsFor } from '../membership/peer-timeouts.ts';
import type { MembershipOptions, ProgramTraits } from '../membership/types.ts';
import { formatAddress, isWildcard, type Address } from '../util/address.ts';
import type { MemberOptions } from './member-options.ts';

/** Returns the members that the options name. If the options name none, this node is the only member. */
export function membersIn({ members, id, listenPeers }: MemberOptions): ReadonlyMap<NodeId, Address> {
  if (members === undefined) return new Map([[id, listenPeers]]);
  return new Map([...members].map(([name, address]) => [nodeId(name), address]));
}

/** Whether no option names other nodes. */
export function isAlone({
  members,
  discover,
  join,
}: Pick<MemberOptions, 'members' | 'discover' | 'join'>): boolean {
  return (members?.size ?? 1) < 2 && discover === undefined && join === undefined;
}

/**
 * Derives the membership options from the member's options. `listening` returns the actual address of the peer
 * listener.
 */
export function membershipOptions(
  options: MemberOptions,
  members: ReadonlyMap<NodeId, Address>,
  listening: () => Address,
): Omit<MembershipOptions, keyof ProgramTraits | 'onRefused'> {
  const { id, clusterId, peerDetectionMs, clock, random, onWarning, onRemoved } = options;
  const listed = new Map([...members].map(([name, address]) => [name as string, formatAddress(address)]));
  const { advertisePeers = members.get(id) } = options;
  const isAsListed = advertisePeers === undefined || formatAddress(advertisePeers) === listed.get(id);
  return {
    name: id,
    clusterId,
    address: () => advertised(advertisePeers, listening),
    listening: isAsListed ? listening : null,
    listed,
    mode: bootstrapModeOf(options, listed),
    peerDetectionMs,
    isDurable: options.sync !== 'none',
    timeouts: peerTimeoutsFor(options.electionTimeoutMs),
    clock,
    random,
    onWaiting: (message) => onWarning({ component: 'server', code: 'waiting', message }),
    onWarning: (code, message) => onWarning({ component: 'peers', code, message }),
    onRemoved: onRemoved ?? null,
    rejoins: options.orchestration !== undefined,
    onNewCluster: options.onNewCluster,
  };
}

/** How the node finds or forms its cluster while it has no data. */
function bootstrapModeOf(
  { join, joinAs, discover, orchestration }: MemberOptions,
  members: ReadonlyMap<string, string>,
): BootstrapMode {
  if (join?.length === 0) return { kind: 'invited' };
  if (join !== undefined) return { kind: 'joining', addresses: join, role: joinAs, replaces: null };
  const wanted = orchestration?.orchestrator.wanted;
  if (discover !== undefined)
    return { kind: 'expected', count: discover.expect, find: discover.find, wanted };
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
