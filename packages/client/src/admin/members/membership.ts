import { forCaller, formatMs, isSeaworthyError, SeaworthyError } from '../../errors.ts';
import {
  CALL_RULES,
  checkCallOptions,
  checkTimeout,
  type CallOptions,
  type Settings,
} from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import { abortedBy, pause } from '../../system/timeouts.ts';
import { ANY, FLAG, optionsCheck } from '../../system/check-options.ts';
import { linkSignals } from '../../util/abort.ts';
import { withConnection, type StickyConnection } from '../http/sticky-connection.ts';
import { readStatus, type ServerStatus } from '../status.ts';
import {
  addition,
  checkId,
  leaderMove,
  promotion,
  removal,
  type Change,
  type LeaderResult,
} from './changes.ts';
import { MemberCall } from './member-call.ts';
import { findMember, type Member, type Members } from './member.ts';
import { fetchRelayedStatus } from './relayed-status.ts';

export interface AddOptions extends CallOptions {
  /**
   * The node's role once it has caught up. Default `voter`; a `learner` does not vote until it is
   * promoted.
   */
  readonly role?: 'voter' | 'learner' | undefined;
  /** The id or name of a member that is removed once the new member becomes a voter. */
  readonly replaces?: string | undefined;
  /**
   * Adds the node even if nothing answers at its address yet. The node joins as soon as it is started there. Default
   * false.
   */
  readonly unstarted?: boolean | undefined;
}

export interface WaitOptions extends CallOptions {
  /**
   * How long to wait in milliseconds. Default: no limit, because a large store takes long to copy.
   */
  readonly timeoutMs?: number | undefined;
  /** Called about twice a second until the member votes. */
  readonly onProgress?: ((progress: JoinProgress) => void) | undefined;
}

/** The progress of a new member. */
export interface JoinProgress {
  /** The member as it was last seen; null if it has not been seen yet. */
  readonly member: Member | null;
  /** Why the member list was unavailable this time; null if it was read. */
  readonly failure: SeaworthyError | null;
}

const PROGRESS_MS = 500;
/**
 * The minimum default timeout of a change. It is long, because the servers have to wait for each other and for the new
 * node.
 */
const CHANGE_MS = 30_000;

const checkAddOptions = optionsCheck<AddOptions>({
  ...CALL_RULES,
  role: ANY,
  replaces: ANY,
  unstarted: FLAG,
});
const checkWaitOptions = optionsCheck<WaitOptions>({ ...CALL_RULES, onProgress: ANY });

/**
 * The members of a cluster. Any server can answer; an unreachable one is skipped. A refused change
 * fails with the server's {@link SeaworthyError}, whose message says what to do. A change whose
 * response was lost fails with `outcome_unknown`, unless the member list shows that it took effect.
 * A change times out after 30 s by default.
 */
export class Membership {
  readonly #settings: Settings;
  readonly #end: AbortSignal;
  /** Endpoints that failed most recently come last. */
  readonly #endpoints: Endpoint[];

  /** @internal `end` is aborted when the client is closed. */
  constructor(settings: Settings, end: AbortSignal) {
    this.#settings = settings;
    this.#end = end;
    this.#endpoints = [...settings.endpoints];
  }

  /** All members, as their leader knows them. */
  async list(options: CallOptions = {}): Promise<Members> {
    checkCallOptions('members.list', options);
    return await withConnection((connection) =>
      this.#call(options, connection, async (call) => (await call.find()).members),
    );
  }

  /**
   * The status of a member from {@link list}, relayed through the client's endpoints. Use this if the client cannot
   * reach the member's own address. Rejects with `unavailable` if no server can get the status.
   */
  async status(member: Member, options: CallOptions = {}): Promise<ServerStatus> {
    checkCallOptions('members.status', options);
    const { signal, timeoutMs = this.#settings.timeoutMs } = options;
    const signals = [this.#end, signal];
    const relayed = await fetchRelayedStatus(this.#settings, member, checkTimeout(timeoutMs), signals);
    if ('failure' in relayed) throw new SeaworthyError('unavailable', relayed.failure);
    return readStatus(relayed.endpoint, relayed.status);
  }

  /**
   * Adds the node that waits at `address`, which is the `host:port` at which other nodes reach it. Resolves when the
   * cluster has accepted the node. The node still has to catch up, and then becomes a voter automatically; see
   * {@link untilVoter}.
   */
  async add(address: string, options: AddOptions = {}): Promise<Member> {
    checkAddOptions('members.add', options);
    const { role = 'voter', replaces, unstarted } = options;
    return await this.#change(addition(address, { role, replaces, unstarted }), options);
  }

  /** Removes a member, running or not. Resolves to the remaining members. */
  async remove(id: string, options: CallOptions = {}): Promise<Members> {
    checkCallOptions('members.remove', options);
    return await this.#change(removal(id), options);
  }

  /** Like {@link add}, but the member `old` is removed once the new member becomes a voter. */
  async replace(old: string, address: string, options: CallOptions = {}): Promise<Member> {
    checkCallOptions('members.replace', options);
    return await this.#change(addition(address, { role: 'voter', replaces: checkId(old) }), options);
  }

  /** Makes a learner a voter. Resolves to all members. */
  async promote(id: string, options: CallOptions = {}): Promise<Members> {
    checkCallOptions('members.promote', options);
    return await this.#change(promotion(id), options);
  }

  /**
   * Waits until a member is a voter, and reports its progress. Rejects with `member_not_found` if it is not a member,
   * or is no longer one. Pass the id that {@link add} returned, because a name may also match an earlier member with
   * the same name.
   */
  async untilVoter(id: string, options: WaitOptions = {}): Promise<Member> {
    checkWaitOptions('members.untilVoter', options);
    checkId(id);
    const { onProgress, signal, timeoutMs = Infinity } = options;
    return await this.#withDeadline({ signal, timeoutMs }, `${id} did not become a voter`, async (end) => {
      let member: Member | null = null;
      for (;;) {
        const answer = await this.#tryList(end);
        if (!isSeaworthyError(answer)) {
          member = findMember(answer, id) ?? null;
          if (member === null) throw new SeaworthyError('member_not_found', `${id} is not a member`);
          if (member.role === 'voter') return member;
        }
        onProgress?.({ member, failure: isSeaworthyError(answer) ? answer : null });
        await pause(this.#settings.ports.clock, PROGRESS_MS, end);
      }
    });
  }

  /** @internal Use the client's method of this name. */
  async moveLeader(to: string | undefined, options: CallOptions): Promise<LeaderResult> {
    return await this.#change(leaderMove(to), options);
  }

  /** The members, or the retryable error that prevented listing them. */
  async #tryList(signal: AbortSignal): Promise<Members | SeaworthyError> {
    try {
      // Bypass `this.list`, which interceptors replace. They should see only the outer call, not each poll.
      return await Membership.prototype.list.call(this, { signal });
    } catch (error) {
      if (signal.aborted) throw abortedBy(signal);
      if (!isSeaworthyError(error) || !error.retryable) throw error;
      return error;
    }
  }

  async #change<Result>(change: Change<Result>, options: CallOptions): Promise<Result> {
    const { timeoutMs, signal } = options;
    return await withConnection(async (connection) => {
      if (timeoutMs !== undefined)
        return await this.#call(options, connection, async (call) => call.change(change, await call.find()));
      // Finding a server keeps the normal timeout, so that a missing leader is reported as quickly
      // as for any other call.
      const found = await this.#call(options, connection, (call) => call.find());
      const longer = { signal, timeoutMs: Math.max(CHANGE_MS, this.#settings.timeoutMs) };
      return await this.#call(longer, connection, (call) => call.change(change, found));
    });
  }

  async #call<Result>(
    options: CallOptions,
    connection: StickyConnection,
    run: (call: MemberCall) => Promise<Result>,
  ): Promise<Result> {
    return await this.#withDeadline(options, 'no server accepted the request', async (end) => {
      const call = new MemberCall(this.#settings, this.#endpoints, end, connection);
      try {
        return await run(call);
      } catch (error) {
        throw call.conclude(error);
      }
    });
  }

  /**
   * Calls `run` with a signal that is aborted when the caller aborts, when the client is closed, or at the deadline.
   * `late` is the text of the timeout error.
   */
  async #withDeadline<Result>(
    options: CallOptions,
    late: string,
    run: (end: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { clock } = this.#settings.ports;
    const timeoutMs = checkTimeout(options.timeoutMs ?? this.#settings.timeoutMs);
    const deadline = new AbortController();
    const { signal: end, unlink } = linkSignals(this.#end, options.signal, deadline.signal);
    const cancel =
      timeoutMs === Infinity
        ? undefined
        : clock.schedule(timeoutMs, () => {
            deadline.abort(new SeaworthyError('timeout', `${late} within ${formatMs(timeoutMs)}`));
          });
    try {
      if (end.aborted) throw abortedBy(end);
      return await run(end);
    } catch (error) {
      throw forCaller(error);
    } finally {
      unlink();
      cancel?.();
    }
  }
}
