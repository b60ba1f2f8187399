import { type Cancel, type NodeId, RaftError } from '@seaworthy/core';
import {
  type Address,
  changesMembers,
  DEFAULT_ELECTION_TIMEOUT_MS,
  encodeRefusal,
  isAlone,
  type Member,
  membersOf,
  type PeerHooks,
} from '@seaworthy/replica/internal';

import type { NodeMonitor } from '../health/node-monitor.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { KvService } from '../service/kv-service.ts';
import { AWAITS_ACCESS, AWAITS_ROOT } from '../service/refusals.ts';
import {
  authenticatesPeers,
  INSECURE,
  NEEDS_SECRET,
  openClientPort,
  portNeedingAccess,
  type Protection,
  protectionMistakes,
  useOf,
} from './protection.ts';
import type { CompleteOptions } from './server-options.ts';

const CHECK_MS = 50;
/**
 * How many election timeouts a starting node waits to catch up, once it has applied entries that it did not know to be
 * committed. A later entry may turn access control off again.
 */
const PATIENCE = 6;

/** The facts of the peer handshake with which a node tells the others what its ports need. */
const NEEDS_ACCESS = 'needsAccess';
const OPEN_TO_PEERS = 'openToPeers';

const STILL_OPTIONAL =
  'access control needs a secret or TLS between the nodes, and that is still optional. ' +
  'Once every node has it, restart the nodes in turn without --secret-optional and --tls-optional';
const TURN_ON =
  'The cluster has users, but access control is off. Run "seaworthy access on" through another node, or while this one listens on loopback';

export interface ProtectionHost {
  readonly machine: Pick<KvStateMachine, 'access'>;
  readonly member: () => Pick<Member<unknown>, 'node' | 'transport' | 'committed'>;
  /** Whether the node has caught up with a leader since its start. */
  readonly hasCaughtUp: () => boolean;
  readonly service: () => Pick<KvService, 'leads' | 'privileges'>;
  readonly onRefused: (error: Error) => void;
}

/**
 * Keeps access control, which the cluster stores, consistent with the protection of the ports, which each node's options
 * set. It ends a start that would leave the keys open, and refuses the changes that would open them later.
 */
export class ProtectionGuard {
  readonly #options: CompleteOptions;
  readonly #host: ProtectionHost;
  #protection: Protection;
  #hasPassed = false;
  #cancel: Cancel = () => undefined;

  /** Throws a `RaftError` of code `invalid_argument` if the options leave a port open. */
  constructor(options: CompleteOptions, host: ProtectionHost) {
    this.#options = options;
    this.#host = host;
    this.#protection = checked(protectionOf(options));
  }

  /** Whether clients must be refused while access control is off. */
  get needsAccess(): boolean {
    return this.#portNeedingAccess !== null;
  }

  /** Whether the node may yet be refused, and needs no other node to find that out. */
  get decidesAlone(): boolean {
    return this.needsAccess && !this.#hasOthers;
  }

  /** Why this start is about to be refused; null if it is not. */
  get whyUnfit(): string | null {
    return this.#hasPassed ? null : (this.#whyPeersUnfit ?? this.#whyClientsUnfit);
  }

  /** What the operator of a running node must put right; null if nothing. */
  get problem(): string | null {
    if (!this.#hasPassed) return null;
    const isUnfinished = this.#protection.secret === 'optional';
    return (
      this.#whyPeersUnfit ??
      this.#whyClientsUnfit ??
      (isUnfinished
        ? 'the secret is optional, so a program could pose as a member that does not have it yet. Once every node has the secret, restart the nodes in turn without --secret-optional'
        : null)
    );
  }

  /** Why no member may be added; null if one may. */
  get whyNoNewMembers(): string | null {
    return this.#host.machine.access.isOn && this.#lacksSecret ? NEEDS_SECRET : null;
  }

  /** Lets the service and the readiness checks consult this guard. */
  attach(monitor: Pick<NodeMonitor, 'awaitsRoot' | 'whyUnprotected'>): void {
    const { guard } = this.#host.service().privileges;
    guard.whyNotTurned = (isOn) => this.whyNotTurned(isOn);
    monitor.awaitsRoot = () => guard.whyClosed === AWAITS_ROOT;
    monitor.whyUnprotected = () =>
      guard.whyClosed === AWAITS_ACCESS ? AWAITS_ACCESS.message : this.whyUnfit;
  }

  /** Certificates prove nothing without an authority that has to sign them. Throws if that leaves a port open. */
  onMissingAuthority(use: 'clients' | 'peers'): void {
    const loss = use === 'clients' ? { requiresClientCertificates: false } : ({ peerTls: 'none' } as const);
    this.#protection = checked({ ...this.#protection, ...loss });
  }

  /** Throws if this node would found a cluster that it could not serve. */
  assertMayFound(): void {
    const port = this.#portNeedingAccess;
    // With `onNewCluster`, the cluster starts from a backup, in which access control may be on.
    if (port !== null && !this.#protection.hasRootPassword && this.#options.onNewCluster === undefined)
      throw new RaftError('invalid_argument', openClientPort(port));
  }

  /** Why access control must not be turned on or off; null if it may be. */
  whyNotTurned(isOn: boolean): string | null {
    if (isOn === this.#host.machine.access.isOn) return null;
    if (isOn) {
      if (!this.#hasOthers) return null;
      if (this.#lacksSecret) return NEEDS_SECRET;
      const open = this.#membersWith(OPEN_TO_PEERS);
      return open.length === 0 ? null : `${open.join(', ')}: ${STILL_OPTIONAL}`;
    }
    const exposed = this.#membersWith(NEEDS_ACCESS);
    if (exposed.length === 0) return null;
    return `only access control protects the client port of ${exposed.join(', ')}, which other machines can reach. To turn it off, first restart each of these nodes with ${INSECURE}`;
  }

  /** Adds this node's facts to the handshake, and refuses the changes that an unauthenticated peer asks for. */
  extend(hooks: PeerHooks): PeerHooks {
    return {
      ...hooks,
      facts: () => ({ ...hooks.facts(), ...this.#facts }),
      answer: async (question, from) => {
        if (!this.#lacksSecret || !changesMembers(question)) return await hooks.answer(question, from);
        // A leader that has just started may not have applied the entry that turns access control on.
        // If it cannot catch up, it no longer leads, and the new leader decides.
        const { leads, privileges } = this.#host.service();
        if (!this.#hasPassed && leads) await privileges.catchUp().catch(() => undefined);
        const why = this.whyNoNewMembers;
        return why === null ? await hooks.answer(question, from) : encodeRefusal('not_joinable', why);
      },
    };
  }

  /** Judges the start, as soon as the node knows whether access control is on. Call it once Raft runs. */
  start(): void {
    const { clock, electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = this.#options;
    const patientUntil = clock.monotonicNow() + PATIENCE * electionTimeoutMs;
    const { node, committed } = this.#host.member();
    const stored = Math.max(committed?.index ?? 0, node?.status().applied ?? 0);
    const check = (): void => {
      const why = this.#verdict(stored, clock.monotonicNow() >= patientUntil);
      if (why === undefined) this.#cancel = clock.schedule(CHECK_MS, check);
      else if (why === null) this.#hasPassed = true;
      else this.#host.onRefused(new RaftError('invalid_argument', why));
    };
    if (this.needsAccess || this.#lacksSecret) check();
    else this.#hasPassed = true;
  }

  stop(): void {
    this.#cancel();
  }

  /**
   * The reason to refuse the start, null to let it pass, or undefined if it is too early to tell. `stored` is the last
   * entry that the node's own data shows to be committed.
   */
  #verdict(stored: number, isImpatient: boolean): string | null | undefined {
    if (this.#host.hasCaughtUp()) return this.whyUnfit;
    // A node that was restarted without the cluster's secret never reaches a leader, but it holds the keys.
    const { applied = 0, commit = Infinity } = this.#host.member().node?.status() ?? {};
    const mayJudge = applied === stored || (isImpatient && applied >= commit);
    return (mayJudge ? this.#whyPeersUnfit : null) ?? undefined;
  }

  get #whyPeersUnfit(): string | null {
    return this.#hasOthers ? this.whyNoNewMembers : null;
  }

  get #whyClientsUnfit(): string | null {
    const port = this.#portNeedingAccess;
    const { isOn, users } = this.#host.machine.access;
    if (port === null || isOn) return null;
    if (users.size > 0) return openClientPort(port, TURN_ON);
    return this.#protection.hasRootPassword ? null : openClientPort(port);
  }

  get #portNeedingAccess(): Address | null {
    return portNeedingAccess(this.#protection);
  }

  get #lacksSecret(): boolean {
    return this.#protection.secret === 'none' && !authenticatesPeers(this.#protection);
  }

  get #hasOthers(): boolean {
    return !this.#protection.isAlone || this.#members.length > 1;
  }

  get #members(): readonly NodeId[] {
    const { node } = this.#host.member();
    return node === null ? [] : membersOf(node.status().configuration);
  }

  get #facts(): Readonly<Record<string, string>> {
    return {
      ...(this.needsAccess && { [NEEDS_ACCESS]: 'true' }),
      ...(!authenticatesPeers(this.#protection) && { [OPEN_TO_PEERS]: 'true' }),
    };
  }

  /** The members, including this one, whose latest handshake had `fact`. */
  #membersWith(fact: string): readonly NodeId[] {
    const { node, transport } = this.#host.member();
    return this.#members.filter(
      (id) => (id === node?.id ? this.#facts : transport?.peerFacts(id))?.[fact] !== undefined,
    );
  }
}

/** A program that brings its own transport or APIs protects them itself. */
function protectionOf(options: CompleteOptions): Protection {
  const { secret, tls, peerTls, createTransport, openApis } = options;
  const hasSecret = typeof secret === 'string' || secret instanceof Uint8Array;
  if (options.secretOptional === true && !hasSecret)
    throw new RaftError('invalid_argument', '`secretOptional` requires `secret`');
  const served = (address: Address | undefined): Address | undefined =>
    openApis === undefined ? address : undefined;
  return {
    secret: createTransport === undefined ? useOf(hasSecret, options.secretOptional) : 'required',
    peerTls: useOf(peerTls !== undefined, peerTls?.isOptional),
    clientTls: useOf(tls !== undefined, tls?.isOptional),
    requiresClientCertificates: tls?.requireCertificate === true,
    hasRootPassword: options.rootPassword !== undefined,
    isInsecure: options.insecure === true,
    isAlone: isAlone(options) && !options.waitToBeAdded,
    ports: {
      'listen-clients': served(options.listenClients),
      'listen-lines': served(options.listenLines),
      'listen-health': served(options.listenHealth),
      'listen-peers': options.listenPeers,
    },
  };
}

function checked(protection: Protection): Protection {
  const mistakes = protectionMistakes(protection).map(([, what]) => what);
  if (mistakes.length > 0) throw new RaftError('invalid_argument', mistakes.join('\n'));
  return protection;
}
