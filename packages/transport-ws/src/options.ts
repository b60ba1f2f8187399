import type { Clock, NodeId, PeerFacts, Random } from '@seaworthy/core';
import { isNodeId, type OptionNames, whyUnknownOption } from '@seaworthy/core/internal';

import { parseAddress, type HostAndPort } from './address.ts';
import type { Identity } from './connection/handshake.ts';
import { OptionalSecret } from './connection/optional-secret.ts';
import type { TransportTls } from './connection/tls.ts';
import { reasonOf, TransportError } from './errors.ts';
import type { PeerHooks } from './hooks.ts';
import { resolveLimits, type TransportLimits } from './limits.ts';

/** The addresses of the peers, as `host:port` with IPv6 addresses in brackets. */
export type PeerAddresses = ReadonlyMap<NodeId, string> | Readonly<Record<string, string>>;

export interface WebSocketTransportOptions extends Partial<Omit<PeerHooks, 'facts'>> {
  /** This node. */
  readonly id: NodeId;
  /** Nodes of other clusters are refused. 1 to 128 visible ASCII characters. */
  readonly clusterId: string;
  /** The address on which this node listens for peers. `host` has no brackets, and port 0 selects any free port. */
  readonly listen: HostAndPort;
  /** All peers. An entry for this node itself is ignored. */
  readonly peers: PeerAddresses;
  /** Shared by all nodes of the cluster. Proves membership; does not encrypt. Default: none. */
  readonly secret?: string | Uint8Array;
  /**
   * @internal Also accepts nodes without a secret, so that the nodes of a cluster can gain one in turn. Such a node gets
   * an answer only to the questions that `mayAsk` allows.
   */
  readonly optionalSecret?: { readonly mayAsk: (question: unknown) => boolean };
  /**
   * The facts that are sent to every peer in the handshake. If this is a function, it is called for each handshake. In
   * the fact `peerAddress`, a node can report its own `host:port`.
   */
  readonly facts?: PeerFacts | PeerHooks['facts'];
  readonly clock: Clock;
  /**
   * Must be unpredictable in production, like core's `systemRandom`, because the nonces of the handshake come from it.
   */
  readonly random: Random;
  readonly limits?: Partial<TransportLimits>;
  readonly tls?: TransportTls;
  /**
   * Receives warnings about refused handshakes, invalid frames and lost peers. The transport keeps running. Default:
   * standard error.
   */
  readonly onWarning: (error: TransportError) => void;
}

/** @internal The options, checked and complete. */
export interface ResolvedOptions {
  readonly me: Identity;
  readonly listen: HostAndPort;
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly limits: TransportLimits;
  readonly tls: TransportTls | null;
}

const OPTION_NAMES: OptionNames<WebSocketTransportOptions> = {
  id: true,
  clusterId: true,
  listen: true,
  peers: true,
  secret: true,
  optionalSecret: true,
  facts: true,
  clock: true,
  random: true,
  limits: true,
  tls: true,
  onWarning: true,
  judge: true,
  onObjection: true,
  answer: true,
};
const TLS_NAMES: OptionNames<TransportTls> = {
  server: true,
  client: true,
  isOptional: true,
  admits: true,
  keeps: true,
};

const CLUSTER_ID = /^[\x21-\x7e]{1,128}$/;
/** A generous bound on the size of a greeting without its facts. */
const GREETING_BYTES = 1_024;

/** @internal Validates the options and fills in the defaults. Fails with `invalid_argument`. */
export function resolveOptions(options: WebSocketTransportOptions): ResolvedOptions {
  checkKinds(options);
  const unknown =
    whyUnknownOption('createWebSocketTransport', options, OPTION_NAMES) ??
    whyUnknownOption('listen', options.listen, { host: true, port: true }) ??
    whyUnknownOption('tls', options.tls, TLS_NAMES);
  if (unknown !== null) throw invalid(unknown);
  const { id, clusterId, listen, facts = {}, secret, optionalSecret } = options;
  const limits = resolveLimits(options.limits ?? {});
  if (!isNodeId(id)) throw invalid(`expected a node id, got ${JSON.stringify(id)}`);
  if (typeof clusterId !== 'string' || !CLUSTER_ID.test(clusterId))
    throw invalid(`expected a cluster id of 1 to 128 visible characters, got ${JSON.stringify(clusterId)}`);
  if (!Number.isInteger(listen.port) || listen.port < 0 || listen.port > 65_535)
    throw invalid(`expected a port from 0 to 65535 to listen on, got ${listen.port}`);
  if (secret !== undefined && secret.length === 0)
    throw invalid('expected a secret of at least one byte, or none at all');
  return {
    me: {
      id,
      clusterId,
      secret: Buffer.from(secret ?? ''),
      optionalSecret: optionalSecret && new OptionalSecret(optionalSecret.mayAsk),
      facts: checkFacts(facts, limits),
      silenceLimits: `${limits.pingIntervalMs}/${limits.maxSilentPings}`,
    },
    listen,
    peers: resolvePeers(id, options.peers),
    limits,
    tls: options.tls ?? null,
  };
}

/**
 * Checks the types of the options at run time. Not every caller uses TypeScript, and most wrong types would otherwise
 * cause a failure only when the first peer connects.
 */
function checkKinds(options: unknown): void {
  if (!isObject(options)) throw invalid('expected an object of options');
  const { listen, peers, clock, random, secret, tls } = options;
  if (!isObject(listen))
    throw invalid('expected listen to be { host, port }; parseAddress() converts a string to that form');
  if (!isObject(peers) || (Array.isArray(peers) && peers.length > 0))
    throw invalid('expected peers to be addresses by node id, such as { n2: "10.0.0.2:7001" }');
  if (!isObject(clock) || typeof clock['schedule'] !== 'function')
    throw invalid('expected a clock, such as systemClock of @seaworthy/core');
  if (!isObject(random) || typeof random['uint32'] !== 'function')
    throw invalid('expected random, such as systemRandom of @seaworthy/core');
  if (secret !== undefined && typeof secret !== 'string' && !(secret instanceof Uint8Array))
    throw invalid('expected a string or bytes as the secret, or none at all');
  // Every lone surrogate is encoded as U+FFFD, which would make different secrets equal.
  if (typeof secret === 'string' && !secret.isWellFormed())
    throw invalid('expected a secret without lone surrogates');
  if (
    tls !== undefined &&
    tls !== null &&
    !(isObject(tls) && isObject(tls['server']) && isObject(tls['client']))
  )
    throw invalid('expected tls to be { server, client }, each with the options of node:tls');
  for (const name of ['onWarning', 'judge', 'onObjection', 'answer'])
    if (options[name] !== undefined && options[name] !== null && typeof options[name] !== 'function')
      throw invalid(`expected ${name} to be a function`);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function resolvePeers(id: NodeId, peers: PeerAddresses): ReadonlyMap<NodeId, string> {
  const resolved = new Map<NodeId, string>();
  const entries: Iterable<readonly [string, string]> = isMap(peers) ? peers : Object.entries(peers);
  for (const [peer, address] of entries) {
    if (!isNodeId(peer)) throw invalid(`expected node ids as names of peers, got ${JSON.stringify(peer)}`);
    parseAddress(address);
    if (peer !== id) resolved.set(peer, address);
  }
  return resolved;
}

function isMap(peers: PeerAddresses): peers is ReadonlyMap<NodeId, string> {
  return peers instanceof Map;
}

/** Checks fixed facts now, and the result of a function each time it is called. */
function checkFacts(facts: PeerFacts | PeerHooks['facts'], limits: TransportLimits): Identity['facts'] {
  const maxBytes = limits.maxHeaderBytes - GREETING_BYTES;
  if (typeof facts !== 'function') return checked(facts, maxBytes);
  return () => {
    let told: PeerFacts;
    try {
      told = facts();
    } catch (cause) {
      throw invalid(`facts() threw: ${reasonOf(cause)}`, cause);
    }
    return checked(told, maxBytes);
  };
}

function checked(facts: PeerFacts, maxBytes: number): PeerFacts {
  for (const [name, value] of Object.entries(facts)) {
    if (typeof value !== 'string') throw invalid(`expected a string as fact "${name}", got ${typeof value}`);
  }
  const bytes = Buffer.byteLength(JSON.stringify(facts));
  if (bytes > maxBytes) throw invalid(`expected at most ${maxBytes} bytes of facts, got ${bytes}`);
  return facts;
}

function invalid(message: string, cause?: unknown): TransportError {
  return new TransportError('invalid_argument', message, { cause });
}
