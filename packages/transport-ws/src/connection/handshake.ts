// The handshake of the peer protocol consists of four frames (see `../codec/frame.ts`):
//
// 1. dialler → `greeting`
// 2. acceptor → `greeting`
// 3. dialler → `proof`
// 4. acceptor → `proof`
//
// A greeting: `{"version": 2, "cluster": "…", "from": "a", "to": "b", "channel": "messages" | "snapshot", "nonce": "32
// hexadecimal digits", "facts": {"name": "text"}, "checksums": "crc32", "control": "500/4", "messageTypes": 19}`.
// `version` is checked first; a later version may change everything else. Unknown fields are ignored. `messageTypes` is
// the highest type of message that the node knows, and 17 if it is absent. The node is sent no higher type.
//
// A proof is an HMAC-SHA-256. Its key is the secret that the nodes share, or is empty if they have none. Its input
// consists of these parts, in order:
//
// 1. the sender's role, `dialler` or `acceptor`, in ASCII
// 2. the SHA-256 of the dialler's greeting frame, including the kind byte
// 3. the SHA-256 of the acceptor's greeting frame, including the kind byte
//
// Every frame after the proofs ends with the CRC-32 (IEEE, as in zlib) of its preceding bytes, including the kind byte,
// as u32. These four bytes do not count towards the limits.
//
// A greeting must contain `"checksums": "crc32"` and the field `control` (see `../messages/link-monitor.ts`). A node
// that omits either runs a release that is too old for a rolling upgrade. The other side closes the connection with
// 4426, and with a reason that tells the operator what to do.
//
// Raft messages do not contain their sender, which is always the dialler. A newer connection from the same node for the
// same channel closes the older one with 4409. A dialler that is not among the acceptor's peers is refused with 4404
// and may retry after a delay.
//
// The `facts` in a greeting are names and values that the program defines. After the proofs, each side may reject the
// other because of the facts that the other side has sent. The rejecting side closes the connection with 4403 (another
// cluster) or 4412 (the peer's data is older than when it was last seen) and a reason. The acceptor sends its proof
// first, so that the dialler can trust the rejection. In WebSocket, the reply to a close frame repeats that frame's
// content. So if a node receives a close frame that equals the one it has just sent, it does not take the frame as a
// rejection.
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';

import type { NodeId, PeerFacts, Random } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';

import { badFrame } from '../codec/bytes.ts';
import { buildFrame, openFrame, PROTOCOL_VERSION, type FrameKind } from '../codec/frame.ts';
import {
  buildJsonFrame,
  isFields,
  numberField,
  readJsonBody,
  stringField,
  type Fields,
} from '../codec/json.ts';
import { BASIC_MESSAGE_TYPES, MESSAGE_TYPES } from '../codec/message.ts';
import { TransportError } from '../errors.ts';
import { NO_SECRET, type OptionalSecret } from './optional-secret.ts';

/** What a connection is for. Each purpose has a path of its own. */
export type Channel = 'messages' | 'snapshot' | 'question';

/** What a node says about itself, and the secret with which it authenticates. */
export interface Identity {
  /** The id may change before the node starts. */
  id: NodeId;
  readonly clusterId: string;
  /** Empty if the cluster has no secret. */
  readonly secret: Uint8Array;
  /** Present while nodes without the secret are accepted too. */
  readonly optionalSecret?: OptionalSecret | undefined;
  /** If this is a function, it is called for each handshake. No facts are sent on a connection for a question. */
  readonly facts: PeerFacts | (() => PeerFacts);
  /** The node's limits for silence on a connection, which the greeting carries in its field `control`. */
  readonly silenceLimits: string;
}

/** The result of a handshake in which the other side has authenticated itself. */
export interface Introduction {
  readonly from: NodeId;
  readonly channel: Channel;
  readonly facts: PeerFacts;
  /**
   * Whether both sides have the same limits for silence. Only then can each side monitor the connection that the other
   * side dialled, and replace pings with control frames.
   */
  readonly hasSameLimits: boolean;
  /** The number of message types that the other side knows. */
  readonly messageTypes: number;
  /** Set if the other side was accepted without the secret, because the secret is optional. */
  readonly lacksSecret?: true;
}

interface Greeting {
  readonly cluster: string;
  readonly from: NodeId;
  /** Null if the node dials to ask a question, because it then knows only an address. */
  readonly to: NodeId | null;
  readonly channel: string;
  readonly facts: PeerFacts;
  /** Null if the node lacks checksums or control frames, which every connection needs. */
  readonly silenceLimits: string | null;
  readonly messageTypes: number;
  /** Whether the side that was dialled says that it has a secret. The dialler sends its proof first, so it must know. */
  readonly hasSecret: boolean;
}

const WHAT = 'greeting';
const NONCE = /^[0-9a-f]{32}$/;
const PROOF_BYTES = 32;
const CHECKSUMS = 'crc32';

/** What to do after a frame of the handshake has arrived. */
export interface HandshakeStep {
  readonly send: Uint8Array | null;
  /** Set when the handshake is over. */
  readonly done: Introduction | null;
}

/**
 * The handshake, also called the introduction, on the side that dials. Both sides send a greeting with a nonce. Then
 * each side, the dialler first, proves that it holds the secret with an HMAC over both greetings. The secret itself is
 * never sent, and a recorded proof is useless with another pair of nonces. Every frame after the proofs has a
 * checksum.
 */
export class DiallerHandshake {
  readonly #me: Identity;
  readonly #to: NodeId | null;
  readonly #channel: Channel;
  readonly #maxBytes: number;
  readonly #mine: Uint8Array;
  #theirs: { readonly frame: Uint8Array; readonly greeting: Greeting; readonly key: Uint8Array } | null =
    null;

  /** `to` is null if any node at the address is acceptable. */
  constructor(me: Identity, to: NodeId | null, channel: Channel, random: Random, maxBytes: number) {
    // Copied, because the node may change its id during the handshake.
    this.#me = { ...me };
    this.#to = to;
    this.#channel = channel;
    this.#maxBytes = maxBytes;
    this.#mine = buildGreeting('dialler', me, to, channel, random);
  }

  /** The frame to begin with. */
  greeting(): Uint8Array {
    return this.#mine;
  }

  receive(frame: Uint8Array): HandshakeStep {
    if (this.#theirs === null) {
      const greeting = this.#checkGreeting(readGreeting(frame, this.#channel, this.#maxBytes));
      const isExcused = !greeting.hasSecret && this.#me.optionalSecret?.excuses(greeting.from) === true;
      const key = isExcused ? NO_SECRET : this.#me.secret;
      this.#theirs = { frame, greeting, key };
      return { send: buildFrame('proof', proofOf('dialler', key, this.#mine, frame)), done: null };
    }
    const { frame: theirs, greeting, key } = this.#theirs;
    provenKey(frame, [key], (each) => proofOf('acceptor', each, this.#mine, theirs), greeting.from);
    return { send: null, done: conclude(greeting, this.#channel, this.#me, key) };
  }

  #checkGreeting(greeting: Greeting): Greeting {
    checkCluster(greeting, this.#me);
    const isExpected = this.#to === null || greeting.from === this.#to;
    if (!isExpected || greeting.to !== this.#me.id || greeting.channel !== this.#channel) {
      throw new TransportError(
        'unknown_node',
        `expected ${this.#to ?? 'a node'} to answer ${this.#me.id}, but ${greeting.from} answered ${greeting.to}`,
      );
    }
    checkRelease(greeting);
    return greeting;
  }
}

/** The handshake on the side that is dialled; see {@link DiallerHandshake}. */
export class AcceptorHandshake {
  #me: Identity;
  readonly #channel: Channel;
  readonly #random: Random;
  readonly #maxBytes: number;
  readonly #knows: (id: NodeId) => boolean;
  #greeted: { readonly mine: Uint8Array; readonly theirs: Uint8Array; readonly greeting: Greeting } | null =
    null;

  constructor(
    me: Identity,
    channel: Channel,
    knows: (id: NodeId) => boolean,
    random: Random,
    maxBytes: number,
  ) {
    this.#me = me;
    this.#channel = channel;
    this.#knows = knows;
    this.#random = random;
    this.#maxBytes = maxBytes;
  }

  receive(frame: Uint8Array): HandshakeStep {
    if (this.#greeted === null) {
      // This node may have changed its id since the connection opened. From here on, the handshake uses one fixed id.
      this.#me = { ...this.#me };
      const greeting = this.#checkGreeting(readGreeting(frame, this.#channel, this.#maxBytes));
      const mine = buildGreeting('acceptor', this.#me, greeting.from, this.#channel, this.#random);
      this.#greeted = { mine, theirs: frame, greeting };
      return { send: mine, done: null };
    }
    const { mine, theirs, greeting } = this.#greeted;
    const { secret, optionalSecret } = this.#me;
    const keys = optionalSecret?.excuses(greeting.from) === true ? [secret, NO_SECRET] : [secret];
    const key = provenKey(frame, keys, (each) => proofOf('dialler', each, theirs, mine), greeting.from);
    return {
      send: buildFrame('proof', proofOf('acceptor', key, theirs, mine)),
      done: conclude(greeting, this.#channel, this.#me, key),
    };
  }

  #checkGreeting(greeting: Greeting): Greeting {
    const { from, to, channel } = greeting;
    const { id } = this.#me;
    checkCluster(greeting, this.#me);
    if (to !== null && to !== id)
      throw new TransportError('unknown_node', `${from} expects ${to} here, but this is ${id}`, {
        peer: from,
      });
    // Any node may ask a question, including this node itself.
    if (this.#channel !== 'question' && (from === id || !this.#knows(from)))
      throw new TransportError('unknown_node', `${from} is not a peer of ${id}`, { peer: from });
    if (channel !== this.#channel)
      throw badFrame(`${WHAT}: expected channel ${this.#channel}, got ${channel}`);
    checkRelease(greeting);
    return greeting;
  }
}

/** Ends a handshake in which the other side has proved `key`. */
function conclude(
  { from, facts, silenceLimits, messageTypes }: Greeting,
  channel: Channel,
  me: Identity,
  key: Uint8Array,
): Introduction {
  const introduction = {
    from,
    channel,
    facts,
    messageTypes,
    hasSameLimits: silenceLimits === me.silenceLimits,
  };
  if (key === me.secret) {
    me.optionalSecret?.onProved(from);
    return introduction;
  }
  // Anybody can claim this id, so the node must not be able to have the member's messages sent to a new address.
  const { peerAddress: _claimed, ...others } = facts;
  return { ...introduction, facts: others, lacksSecret: true };
}

type Role = 'dialler' | 'acceptor';

function buildGreeting(
  role: Role,
  me: Identity,
  to: NodeId | null,
  channel: Channel,
  random: Random,
): Uint8Array {
  const nonce = Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join('');
  const { id: from, clusterId: cluster } = me;
  const facts = channel === 'question' ? {} : factsOf(me);
  const about = { version: PROTOCOL_VERSION, cluster, from, to: to ?? undefined, channel, nonce, facts };
  const hasSecret = role === 'acceptor' && me.secret.byteLength > 0 ? true : undefined;
  return buildJsonFrame('greeting', {
    ...about,
    checksums: CHECKSUMS,
    control: me.silenceLimits,
    messageTypes: MESSAGE_TYPES,
    hasSecret,
  });
}

function factsOf({ facts }: Identity): PeerFacts {
  return typeof facts === 'function' ? facts() : facts;
}

function readGreeting(frame: Uint8Array, channel: Channel, maxBytes: number): Greeting {
  const fields = readJsonBody(WHAT, bodyOf(frame, 'greeting'), maxBytes);
  const version = numberField(WHAT, fields, 'version');
  if (version !== PROTOCOL_VERSION) {
    throw new TransportError(
      'wrong_version',
      `expected protocol version ${PROTOCOL_VERSION}, but the other node uses ${version}`,
    );
  }
  stringField(WHAT, fields, 'nonce', NONCE);
  const { checksums, control, messageTypes } = fields;
  return {
    cluster: stringField(WHAT, fields, 'cluster'),
    from: nodeIdField(fields, 'from'),
    to: channel === 'question' && fields['to'] === undefined ? null : nodeIdField(fields, 'to'),
    channel: stringField(WHAT, fields, 'channel'),
    facts: readFacts(fields['facts']),
    silenceLimits: checksums === CHECKSUMS && typeof control === 'string' ? control : null,
    messageTypes: typeof messageTypes === 'number' ? messageTypes : BASIC_MESSAGE_TYPES,
    hasSecret: fields['hasSecret'] === true,
  };
}

function nodeIdField(fields: Fields, name: string): NodeId {
  const value = stringField(WHAT, fields, name);
  if (!isNodeId(value)) throw badFrame(`${WHAT}: expected a node id as "${name}"`);
  return value;
}

function readFacts(value: unknown): PeerFacts {
  if (!isFields(value)) throw badFrame(`${WHAT}: expected an object as "facts"`);
  const facts = Object.entries(value);
  if (!facts.every((fact): fact is [string, string] => typeof fact[1] === 'string'))
    throw badFrame(`${WHAT}: expected strings in "facts"`);
  return Object.freeze(Object.fromEntries(facts));
}

function checkCluster(greeting: Greeting, me: Identity): void {
  if (greeting.cluster !== me.clusterId) {
    throw new TransportError(
      'wrong_cluster',
      `${greeting.from} belongs to cluster ${JSON.stringify(greeting.cluster)}, ${me.id} to ${JSON.stringify(me.clusterId)}`,
    );
  }
}

/** The message is short enough to reach the other node in a close frame, and that node writes it to its log. */
function checkRelease({ from, silenceLimits }: Greeting): void {
  if (silenceLimits !== null) return;
  throw new TransportError(
    'wrong_version',
    `the release of ${from} is too old for a rolling upgrade: stop all nodes, then upgrade them all`,
    { peer: from },
  );
}

/** The one of `keys` that the proof in `frame` was made with. Throws if there is none. */
function provenKey(
  frame: Uint8Array,
  keys: readonly Uint8Array[],
  proofWith: (key: Uint8Array) => Uint8Array,
  from: NodeId,
): Uint8Array {
  const proof = bodyOf(frame, 'proof');
  if (proof.byteLength !== PROOF_BYTES)
    throw badFrame(`expected a proof of ${PROOF_BYTES} bytes, got ${proof.byteLength}`);
  const key = keys.find((each) => timingSafeEqual(proof, proofWith(each)));
  if (key === undefined)
    throw new TransportError('unauthenticated', `${from} has a different secret than this cluster`);
  return key;
}

function bodyOf(frame: Uint8Array, expected: FrameKind): Uint8Array {
  const { kind, body } = openFrame(frame);
  if (kind !== expected) throw badFrame(`expected a ${expected} frame, got ${kind}`);
  return body;
}

/** The HMAC includes the role, so that an attacker cannot reflect a proof back to the node that made it. */
function proofOf(role: Role, key: Uint8Array, dialler: Uint8Array, acceptor: Uint8Array): Uint8Array {
  const hash = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();
  return createHmac('sha256', key).update(role).update(hash(dialler)).update(hash(acceptor)).digest();
}
