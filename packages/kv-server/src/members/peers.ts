import type { NodeId, PeerFacts, Transport } from '@seaworthy/core';

/** Why a peer is not talked to. */
export interface PeerRejection {
  readonly code: 'wrong_cluster' | 'outdated';
  readonly message: string;
}

/** What a server adds to the introductions of its transport, see `PeerHooks` of `@seaworthy/transport-ws`. */
export interface PeerHooks {
  readonly facts: () => PeerFacts;
  readonly judge: (peer: NodeId, facts: PeerFacts) => PeerRejection | null;
  readonly onObjection: (peer: NodeId, objection: PeerRejection) => void;
  readonly answer: (question: unknown, from: NodeId) => Promise<unknown>;
}

/** A transport over which nodes can also ask each other questions; that of `@seaworthy/transport-ws` is one. */
export interface PeerNetwork extends Transport {
  /** Listens, and answers questions from here on; `start` comes later. */
  open(): Promise<void>;
  /** Asks whoever listens at `address`. */
  ask(address: string, question: unknown, timeoutMs?: number): Promise<unknown>;
  addressOf(peer: NodeId): string | null;
  /** Takes another name, before `start`. */
  rename(id: NodeId): void;
  setPeer?(peer: NodeId, address: string): void;
  removePeer?(peer: NodeId): void;
}

/** An impossible address in the log is a member that nobody reaches. It must not stop all others. */
export function setPeerAddress(network: PeerNetwork, peer: NodeId, address: string): void {
  try {
    network.setPeer?.(peer, address);
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'invalid_argument') throw error;
  }
}

export function isPeerNetwork(transport: Transport): transport is PeerNetwork {
  return 'ask' in transport && 'open' in transport && 'addressOf' in transport;
}

/** What nodes tell each other at every introduction; a node of release 0.1.0 tells its `clientUrl` alone. */
export interface MemberFacts {
  readonly clientUrl: string;
  /** Where its peers reach it. */
  readonly peerAddress: string;
  /** The identity of its cluster. */
  readonly identity: string;
  readonly starts: string;
  /** Where its log ended when it started; not told where some of it was lost to damage. */
  readonly reached: string;
  /** The same with its terms, see `formatLogState`. */
  readonly standing: string;
  /** The newest feature level that it knows; those before the second tell none. */
  readonly level: string;
}

/** The feature level that somebody knows who tells these facts. */
export function levelOf({ level }: Partial<MemberFacts>): number {
  return level === undefined ? 1 : Number(level);
}

export function factsFrom(facts: PeerFacts | undefined): Partial<MemberFacts> {
  return facts ?? {};
}
