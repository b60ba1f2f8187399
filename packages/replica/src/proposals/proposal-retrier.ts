import type { Cancel, Clock, ProposalOutcome } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';

import { ReplicaError, type ProposalId } from '../errors.ts';
import { resultOf, type Answer } from '../machine/answer.ts';
import { encodeEntry } from '../machine/entries.ts';
import { MAX_UINT32, SESSION_WINDOW } from '../machine/limits.ts';
import type { Stamp } from '../machine/log-clock.ts';
import type { Outcome, ReplicatedMachine } from '../machine/replicated-machine.ts';
import { ClockExchange } from './clock-exchange.ts';
import { LevelGate } from './level-gate.ts';
import type { Call } from './pending-calls.ts';
import { MAX_BACKOFF_MS, RETRY_MS, type CallNode, type Proposed } from './types.ts';

/** The limits on the number and the approximate total size of the proposals in flight. Further proposals wait. */
const MAX_ACTIVE = 4_096;
const MAX_ACTIVE_BYTES = 8 * 1024 * 1024;

interface ProposalRetrierOptions {
  readonly id: string;
  readonly machine: ReplicatedMachine;
  readonly clock: Clock;
  /** While this is true, no session is opened. */
  readonly isFormatDue: () => boolean;
}

interface Proposal {
  readonly call: Call;
  readonly payload: Uint8Array;
  readonly level: number;
  readonly acknowledged: number;
  readonly calledAt: number;
  /** Runs right before the node accepts an attempt, and can keep the attempt out of the log by throwing. */
  readonly fence: (() => void) | undefined;
  /** Whether the caller supplied the id. */
  readonly isNamed: boolean;
  id: ProposalId | null;
  /** Whether an attempt has been passed to the node and has no outcome yet. */
  isSent: boolean;
  /** Whether an earlier attempt may have run, or may still run. */
  isInDoubt: boolean;
  /** Whether an attempt reached the log before the proposal that must precede it. */
  hasOvertaken: boolean;
  /**
   * The backoff after the last attempt that was refused because the sessions were at their limit, and the time at which
   * the backoff ends. Both are 0 if there was no such attempt.
   */
  backoffMs: number;
  notBefore: number;
}

/** The session that a replica uses for proposals whose caller supplied no id. */
interface OwnSession {
  readonly id: number;
  next: number;
  /** The lowest sequence number that was handed to a caller as `retry`. The cluster must keep the answer for it. */
  kept: number;
  /** Whether the cluster has forgotten the session. */
  isExpired: boolean;
}

/**
 * Retries each proposal until it is answered, and uses sessions to run it exactly once (thesis §6.3). Proposals without
 * an id from the caller run in the order of the calls. Each of them names its predecessor, and is sent again if it
 * reached the log before that predecessor.
 */
export class ProposalRetrier {
  readonly #options: ProposalRetrierOptions;
  /** Both sets are in the order of the calls. */
  readonly #waiting = new Set<Proposal>();
  readonly #active = new Set<Proposal>();
  #activeBytes = 0;
  #link: { readonly node: CallNode; readonly clocks: ClockExchange; readonly gate: LevelGate } | null = null;
  #session: OwnSession | null = null;
  #log: 'unread' | 'reading' | 'read' = 'unread';
  #isOpening = false;
  #isDue = false;
  #throttledAt = -Infinity;
  /** Set while sending is paused after a refusal. */
  #cancelPause: Cancel | null = null;
  /**
   * Set while proposals are waiting for a confirmed time, for the level, or for the sessions to drop below their
   * limits.
   */
  #cancelPoll: Cancel | null = null;

  constructor(options: ProposalRetrierOptions) {
    this.#options = options;
  }

  /** Whether a proposal is waiting because the sessions are at their limits, or was waiting a moment ago. */
  get isThrottled(): boolean {
    return this.#options.clock.monotonicNow() - this.#throttledAt < 2 * MAX_BACKOFF_MS;
  }

  attach(node: CallNode): void {
    const clocks = new ClockExchange(this.#options, node, () => this.#wake());
    this.#link = { node, clocks, gate: new LevelGate(node, this.#options.clock) };
    this.#wake();
  }

  /** See {@link ClockExchange.offer}. */
  offerClock(): void {
    this.#link?.clocks.offer();
  }

  /** Sends nothing more. */
  close(): void {
    this.#link = null;
    this.#cancelPause?.();
    this.#cancelPoll?.();
  }

  add(call: Call, payload: Uint8Array, { id, level, acknowledged }: Proposed, fence?: () => void): void {
    const calledAt = this.#options.clock.monotonicNow();
    const isNamed = id !== null;
    // A proposal with an id from the caller starts out in doubt, because that id may have been tried before, on any
    // member.
    const proposal = {
      call,
      payload,
      level,
      acknowledged,
      calledAt,
      fence,
      isNamed,
      id,
      isSent: false,
      isInDoubt: isNamed,
      hasOvertaken: false,
      backoffMs: 0,
      notBefore: 0,
    };
    call.onInterrupt = (error) => this.#giveUp(proposal, error);
    this.#waiting.add(proposal);
    this.#wake();
  }

  #wake(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#options.clock.defer(() => {
      this.#isDue = false;
      this.#send();
    });
  }

  #pause(): void {
    if (this.#link === null) return;
    this.#cancelPause ??= this.#options.clock.schedule(RETRY_MS, () => {
      this.#cancelPause = null;
      this.#send();
    });
  }

  #poll(): void {
    this.#cancelPoll ??= this.#options.clock.schedule(RETRY_MS, () => {
      this.#cancelPoll = null;
      this.#send();
    });
  }

  #send(): void {
    const link = this.#link;
    if (link === null || this.#cancelPause !== null || this.#waiting.size + this.#active.size === 0) return;
    if (this.#log !== 'read') return this.#catchUp(link.node);
    this.#activate(link.gate);
    if (this.#active.size === 0) return;
    const session = this.#usableSession(link.node);
    const stamp = link.clocks.stamp();
    if (stamp === null) return this.#poll();
    let floor = this.#session?.kept ?? Infinity;
    let after = 0;
    let isEarlierSent = false;
    let isOwnHeld = false;
    for (const proposal of this.#active) {
      if (proposal.isNamed) {
        if (!proposal.isSent && !this.#isHeld(proposal))
          this.#attempt(link.node, proposal, { stamp, floor: proposal.acknowledged + 1, after: 0 });
        continue;
      }
      isOwnHeld ||= this.#isHeld(proposal);
      if (isOwnHeld) continue;
      if (session !== null) proposal.id ??= { session: session.id, sequence: session.next++ };
      if (proposal.id === null) continue;
      floor = Math.min(floor, proposal.id.sequence);
      // The attempt of an earlier proposal may have been lost. Until the node reports the loss, resending this proposal
      // would only overtake the earlier proposal again.
      if (proposal.hasOvertaken && isEarlierSent && !proposal.isSent) return;
      if (proposal.isSent) isEarlierSent = true;
      else this.#attempt(link.node, proposal, { stamp, floor, after });
      after = proposal.id.sequence;
    }
  }

  #isHeld({ notBefore }: Proposal): boolean {
    if (notBefore === 0 || notBefore <= this.#options.clock.monotonicNow()) return false;
    this.#poll();
    return true;
  }

  /** Each attempt costs an entry in the log, so the delay doubles. */
  #backOff(proposal: Proposal): void {
    this.#throttledAt = this.#options.clock.monotonicNow();
    proposal.backoffMs = Math.min(MAX_BACKOFF_MS, 2 * proposal.backoffMs || RETRY_MS);
    proposal.notBefore = this.#throttledAt + proposal.backoffMs;
    this.#wake();
  }

  /**
   * Catches up with the log before the first proposal. A state machine of the wrong kind (JSON or binary) must fail on
   * the existing entries before it adds entries of its own, which would stop all other members.
   */
  #catchUp(node: CallNode): void {
    if (this.#log === 'reading') return;
    this.#log = 'reading';
    node.read(({ ok }) => {
      this.#log = ok ? 'read' : 'unread';
      if (ok) this.#wake();
      else this.#pause();
    });
  }

  #activate(gate: LevelGate): void {
    const { level } = this.#options.machine;
    for (const proposal of this.#waiting) {
      if (this.#active.size >= MAX_ACTIVE || this.#activeBytes >= MAX_ACTIVE_BYTES) return;
      if (proposal.level > level && !gate.isCurrent(proposal.calledAt)) return this.#poll();
      this.#waiting.delete(proposal);
      if (proposal.level > level) {
        proposal.call.reject(levelNotReached(proposal.level, level));
      } else {
        this.#active.add(proposal);
        this.#activeBytes += proposal.payload.length;
      }
    }
  }

  /**
   * Returns the session for proposals that have no id yet. A session that keeps an answer for a `retry` also keeps all
   * later answers, so such a session is replaced after a while. The next session is opened only once the proposals of
   * the old session have ended, which preserves the order of the proposals.
   */
  #usableSession(node: CallNode): OwnSession | null {
    const session = this.#session;
    if (session !== null && !isSpent(session)) return session;
    const own = [...this.#active].filter(({ isNamed }) => !isNamed);
    if (this.#isOpening || own.length === 0 || own.some(({ id }) => id !== null)) return null;
    const { machine, clock, isFormatDue } = this.#options;
    if (isFormatDue()) {
      this.#poll();
      return null;
    }
    this.#isOpening = true;
    node.propose(machine.openSessionEntry(true, clock.wallNow()), (outcome) => {
      this.#isOpening = false;
      if (!outcome.ok || typeof outcome.result !== 'number') return this.#pause();
      this.#session = { id: outcome.result, next: 1, kept: Infinity, isExpired: false };
      this.#wake();
    });
    return null;
  }

  #attempt(node: CallNode, proposal: Proposal, fields: { stamp: Stamp; floor: number; after: number }): void {
    const { session, sequence } = proposal.id as ProposalId;
    const { stamp, floor, after } = fields;
    const { payload } = proposal;
    const { kind } = this.#options.machine;
    proposal.isSent = true;
    const entry = encodeEntry(kind, { type: 'command', stamp, session, sequence, floor, after, payload });
    node.propose(
      // The node does not copy a fenced entry. Copy it here, or it would keep a slab of the buffer pool alive in the
      // log.
      proposal.fence === undefined ? entry : owned(entry),
      (outcome) => this.#settle(proposal, outcome),
      proposal.fence,
    );
  }

  #settle(proposal: Proposal, outcome: ProposalOutcome<Outcome>): void {
    proposal.isSent = false;
    if (proposal.call.isDone) return;
    if (!outcome.ok) {
      if (outcome.error.code === 'outcome_unknown') proposal.isInDoubt = true;
      if (outcome.error.code !== 'invalid_argument') return this.#pause();
      const error = new ReplicaError('invalid_argument', outcome.error.message, { cause: outcome.error });
      this.#remove(proposal);
      return proposal.call.reject(error);
    }
    const { result } = outcome;
    proposal.hasOvertaken = result === 'out-of-order';
    if (result === 'out-of-order') return this.#pause();
    if (result === 'busy') return this.#backOff(proposal);
    if (result === 'expired' || result === 'conflict') return this.#refused(proposal, result);
    this.#remove(proposal);
    try {
      proposal.call.resolve(resultOf(result as Answer));
    } catch (error) {
      proposal.call.reject(error);
    }
  }

  #refused(proposal: Proposal, reason: 'expired' | 'conflict'): void {
    const error = refusalOf(reason, proposal.id as ProposalId);
    if (proposal.isNamed) {
      this.#remove(proposal);
      return proposal.call.reject(error);
    }
    (this.#session as OwnSession).isExpired = true;
    if (proposal.isInDoubt && reason === 'expired')
      return proposal.call.reject(this.#giveUp(proposal, error));
    // The command has certainly not run under this id, so it may get a new id.
    proposal.id = null;
    proposal.isInDoubt = false;
    this.#wake();
  }

  /** Stops retrying. Returns `error` if the command will certainly not run. */
  #giveUp(proposal: Proposal, error: ReplicaError): ReplicaError {
    const { id, isSent, isInDoubt, isNamed } = proposal;
    this.#remove(proposal);
    if (id === null || !(isSent || isInDoubt)) return error;
    if (!isNamed && this.#session !== null) this.#session.kept = Math.min(this.#session.kept, id.sequence);
    const remedy =
      error.code === 'session_expired'
        ? 'Only the state can tell whether it ran'
        : 'propose(command, error.retry), on any member, runs it at most once and gives its result';
    return new ReplicaError(
      'outcome_unknown',
      `the command may have run, or may still run (${error.message}). ${remedy}`,
      {
        cause: error,
        retry: id,
      },
    );
  }

  #remove(proposal: Proposal): void {
    if (this.#active.delete(proposal)) this.#activeBytes -= proposal.payload.length;
    else this.#waiting.delete(proposal);
    this.#wake();
  }
}

function isSpent({ isExpired, next, kept }: OwnSession): boolean {
  return isExpired || next - kept > SESSION_WINDOW || next > MAX_UINT32 - MAX_ACTIVE;
}

function levelNotReached(needed: number, level: number): ReplicaError {
  return new ReplicaError(
    'level_not_reached',
    `the command needs level ${needed}, and the cluster is at level ${level}. The cluster's level rises once every member runs a release that knows the higher level, so upgrade or remove the older members`,
  );
}

function refusalOf(reason: 'expired' | 'conflict', { session, sequence }: ProposalId): ReplicaError {
  if (reason === 'conflict')
    return new ReplicaError(
      'proposal_conflict',
      `sequence ${sequence} of session ${session} was used for another command. Repeat a command unchanged, and give each new one the next sequence number`,
    );
  return new ReplicaError(
    'session_expired',
    `session ${session} is unknown, has expired, or no longer has the answer for sequence ${sequence}, so it cannot tell whether the command ran before. Use openSession() for new commands`,
  );
}
