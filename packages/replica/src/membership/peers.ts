import type { NodeId, PeerFacts, Transport } from '@seaworthy/core';

/** Why a peer's handshake is rejected. */
export interface PeerRejection {
  readonly code: 'wrong_cluster' | 'outdated';
  readonly message: string;
}

/** The server's hooks into its transport's handshake; see `PeerHooks` of `@seaworthy/transport-ws`. */
export interface PeerHooks {
  readonly facts: () => PeerFacts;
  readonly judge: (peer: NodeId, facts: PeerFacts) => PeerRejection | null;
  readonly onObjection: (peer: NodeId, objection: PeerRejection) => void;
  readonly answer: (question: unknown, from: NodeId) => Promise<unknown>;
}

/**
 * A transport that also carries requests and responses between nodes, like the transport of `@seaworthy/transport-ws`.
 */
export interface PeerNetwork extends Transport {
  /** Listens and answers peer requests; Raft traffic begins later, with `start`. */
  open(): Promise<void>;
  /** Sends a request to the node at `address`. */
  ask(address: string, question: unknown, timeoutMs?: number): Promise<unknown>;
  /**
   * Sends a request that needs no answer over the existing link to a peer. Returns false if the link cannot accept it
   * now.
   */
  notify?(peer: NodeId, question: unknown): boolean;
  addressOf(peer: NodeId): string | null;
  /** Changes this node's id; only before `start`. */
  rename(id: NodeId): void;
  setPeer?(peer: NodeId, address: string): void;
  removePeer?(peer: NodeId): void;
  links?(): readonly { readonly peer: NodeId; readonly state: string }[];
}

/**
 * Sets a peer's address. An invalid address from the log is ignored, because one unreachable member must not stop all
 * the others.
 */
export function setPeerAddress(network: PeerNetwork, peer: NodeId, address: string): void {
  try {
    network.setPeer?.(peer, address);
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'invalid_argument') throw error;
  }
}

/** Whether a connection to the peer is open and responsive. False if the network does not report on its links. */
export function isConnected(network: PeerNetwork, peer: NodeId): boolean {
  return network.links?.().some((link) => link.peer === peer && link.state === 'open') === true;
}

export function isPeerNetwork(transport: Transport): transport is PeerNetwork {
  return 'ask' in transport && 'open' in transport && 'addressOf' in transport;
}

/** The fields of the peer handshake. */
export interface MemberFacts {
  readonly clientUrl: string;
  /** Where its peers reach it. */
  readonly peerAddress: string;
  /** The identity of its cluster. */
  readonly identity: string;
  readonly starts: string;
  /** Its last log index at startup; absent if part of the log was lost to damage. */
  readonly reached: string;
  /** Its log state at startup, with terms; see `formatLogState`. */
  readonly standing: string;
  /** Its `CommitMarks`, as JSON. */
  readonly marks: string;
  /** The newest feature level that it supports. */
  readonly level: string;
}

/** The feature level of the node that sent these facts. */
export function levelOf({ level }: Partial<MemberFacts>): number {
  return level === undefined ? 1 : Number(level);
}

export function factsFrom(facts: PeerFacts | undefined): Partial<MemberFacts> {
  return facts ?? {};
}
