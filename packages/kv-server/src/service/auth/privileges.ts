import type { Answer, ErrorReply, Reply } from '@seaworthy/client/wire';

import { encodeAccess, whyInvalid, type AccessChange } from '../../machine/access/changes.ts';
import type { Sender } from '../../machine/access/sender.ts';
import type { ReplyCallback } from '../../util/reply-callback.ts';
import type { AccessQuota } from '../access-quota.ts';
import type { Interception } from '../intercept/interception.ts';
import { NOT_CURRENT, refusal } from '../refusals.ts';
import type { AccessGuard } from './access-guard.ts';
import type { Audit, AuditedPart } from './audit.ts';
import type { Caller } from './caller.ts';
import type { Passwords } from './passwords.ts';

export const NO_ANSWER: Answer = { succeeded: true, revision: 0, current: null, session: 0 };

export interface PrivilegesOptions {
  readonly guard: AccessGuard;
  readonly passwords: Passwords;
  readonly audit: Audit | null;
  /** @internal */
  readonly quota: AccessQuota;
  /** Read barrier: calls `run` once every acknowledged write is applied here, or `respond` with a refusal. */
  readonly whenUpToDate: (respond: ReplyCallback, run: () => void) => void;
  /** Calls `run` once the cluster's feature level allows changes, or `respond` with a refusal. */
  readonly whenServing: (respond: ReplyCallback, run: () => void) => void;
  /** Whether this server's access rules are at least as recent as they were before the server was last started. */
  readonly isCurrent?: () => boolean;
  /** Whether a leader is known, and another server may have acknowledged changes that are not applied here yet. */
  readonly mayLag: () => boolean;
  /** Whether this server accepts client certificates. */
  readonly takesCertificates: () => boolean;
  /** Proposes a command in a log entry of its own. */
  readonly write: (entry: Uint8Array, respond: ReplyCallback, sender: Sender | undefined) => void;
}

/**
 * Authorises and audits administrative actions, which are not store commands. All methods reject with an
 * `ErrorReply`.
 */
export class Privileges {
  /** @internal Null if the server has no interceptors. */
  interception: Interception | null = null;
  readonly #options: PrivilegesOptions;

  constructor(options: PrivilegesOptions) {
    this.#options = options;
  }

  /** @internal */
  get guard(): AccessGuard {
    return this.#options.guard;
  }

  /** @internal */
  get audit(): Audit | null {
    return this.#options.audit;
  }

  get passwords(): Passwords {
    return this.#options.passwords;
  }

  /** The caller's user name; null if authentication fails or access control is off. */
  async userOf(caller: Caller): Promise<string | null> {
    return await new Promise((resolve) => this.identify(caller, resolve));
  }

  /** @internal Like {@link userOf}, but with a callback, which runs at once unless a password must be verified. */
  identify(caller: Caller, done: (user: string | null) => void): void {
    this.#options.guard.authenticate(caller, (_, sender) => done(sender?.user ?? null));
  }

  /**
   * Like {@link userOf}, but for an explicit login, so a failure is written to the audit log. Rejects if the password
   * queue is full.
   */
  async logIn(caller: Caller): Promise<string | null> {
    const { guard, audit } = this.#options;
    await this.requireCurrent();
    const why = await new Promise<ErrorReply | null>((resolve) => guard.authenticate(caller, resolve));
    if (why === null) return guard.userOf(caller);
    const { credentials, authorization, certificate } = caller;
    if ((credentials ?? authorization ?? certificate) !== undefined)
      audit?.note(caller, 'login', [], { ok: false, refusal: why });
    // oxlint-disable-next-line typescript/only-throw-error -- each API maps refusals to its own errors
    if (why.code === 'busy') throw why;
    return null;
  }

  /** Resolves once every acknowledged write is applied here. */
  async catchUp(): Promise<void> {
    await settled((respond) => this.#options.whenUpToDate(respond, () => respond(DONE)));
  }

  /**
   * @internal Resolves once this server may answer from its own state. Right after its start, it has to catch up first.
   */
  async requireCurrent(): Promise<void> {
    if (this.#options.isCurrent?.() !== false) return;
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
    await this.catchUp().catch(() => Promise.reject(NOT_CURRENT));
  }

  /** @internal Resolves if the caller is an authenticated user, or if access control is off. */
  async requireUser(caller: Caller): Promise<void> {
    await settled((respond) =>
      this.#options.guard.authenticate(caller, (why) =>
        respond(why === null ? DONE : { ok: false, refusal: why }),
      ),
    );
  }

  /** Audits a successful action. */
  noteDone(caller: Caller, what: string, name: string): void {
    this.#options.audit?.note(caller, what, partsOf(what, name), DONE);
  }

  /** @internal Audits an action that was refused. */
  noteRefused(caller: Caller, what: string, name: string, why: ErrorReply): void {
    this.#options.audit?.note(caller, what, partsOf(what, name), { ok: false, refusal: why });
  }

  /** @internal Carries out the action `what` on `subject` within the server's interceptors, which may refuse it. */
  intercept<Value>(caller: Caller, what: string, subject: string, act: () => Promise<Value>): Promise<Value> {
    return this.interception?.aroundAction(caller, what, subject, act) ?? act();
  }

  /**
   * Resolves if the caller has the root role; `what` names the action for the audit log. With `serializable`,
   * uses this replica's state and needs no leader.
   */
  async requireRoot(caller: Caller, what: string, serializable = false): Promise<void> {
    const { guard, audit } = this.#options;
    if (this.#options.isCurrent?.() === false) await this.requireCurrent();
    // Catch up first, because this server may not know yet that access control is on. If there is no leader, the
    // server uses its local state, so that the cluster can still be repaired.
    if (!guard.isOn && !serializable && this.#options.mayLag()) await this.catchUp().catch(() => undefined);
    if (!guard.isOn) return;
    const whenUpToDate = serializable
      ? (_: ReplyCallback, run: () => void) => run()
      : this.#options.whenUpToDate;
    await settled((respond) =>
      whenUpToDate(respond, () =>
        guard.judgeRoot(caller, (why) => {
          if (why === null) return respond(DONE);
          const reply = { ok: false, refusal: why } as const;
          audit?.note(caller, what, [], reply);
          respond(reply);
        }),
      ),
    );
  }

  /** Changes users, roles or tokens if the caller is allowed to, both now and when the change is applied. */
  async request(caller: Caller, change: AccessChange): Promise<void> {
    // The id of a new token is random, and would tell a rule nothing.
    const subject = change.do === 'add-token' ? change.user : subjectOf(change);
    await this.intercept(caller, change.do, subject, () => this.#request(caller, change));
  }

  async #request(caller: Caller, change: AccessChange): Promise<void> {
    const { guard } = this.#options;
    const takesCertificates = this.#options.takesCertificates();
    await this.#write(caller, change, (respond) =>
      this.#options.whenUpToDate(respond, () =>
        guard.judgeChange(caller, change, (why, sender) => {
          if (why === null) this.#propose(change, takesCertificates, respond, sender);
          else respond({ ok: false, refusal: why });
        }),
      ),
    );
  }

  /**
   * Makes the change on behalf of the embedding program, without authorisation. `caller` is used only for the audit
   * log, where null stands for the server itself.
   */
  async change(caller: Caller | null, change: AccessChange): Promise<void> {
    await this.#write(caller, change, (respond) => this.#propose(change, true, respond, undefined));
  }

  #propose(
    change: AccessChange,
    takesCertificates: boolean,
    respond: ReplyCallback,
    sender: Sender | undefined,
  ): void {
    const why = this.#options.quota.whyRefused(change);
    if (why === null) this.#options.write(encodeAccess(change, takesCertificates), respond, sender);
    else respond({ ok: false, refusal: why });
  }

  #whyUnsafe({ do: what }: AccessChange): string | null {
    const turnsOn = what === 'enable' || what === 'create-root';
    return turnsOn || what === 'disable' ? this.#options.guard.whyNotTurned(turnsOn) : null;
  }

  async #write(
    caller: Caller | null,
    change: AccessChange,
    begin: (respond: ReplyCallback) => void,
  ): Promise<void> {
    const why = whyInvalid(change) ?? this.#whyUnsafe(change);
    const name = subjectOf(change);
    const parts =
      change.do === 'add-token' ? [{ do: change.do, name, user: change.user }] : partsOf(change.do, name);
    await settled((respond) => {
      if (why !== null) return respond({ ok: false, refusal: refusal('invalid_request', why) });
      const end: ReplyCallback = (reply) => {
        if (caller !== null) this.#options.audit?.note(caller, change.do, parts, reply.ok ? DONE : reply);
        respond(reply);
      };
      // The waits must come before the authorisation, because access control may be turned on meanwhile.
      this.#options.whenServing(end, () => this.#options.quota.inTurn(change, end, begin));
    });
  }
}

function subjectOf(change: AccessChange): string {
  if (change.do === 'set-alarm') return `${change.alarm.kind} ${change.isActive ? 'on' : 'off'}`;
  return 'name' in change ? change.name : 'id' in change ? change.id : '';
}

function partsOf(what: string, name: string): readonly AuditedPart[] {
  return name === '' ? [] : [{ do: what, name }];
}

const DONE: Reply = { ok: true, answer: NO_ANSWER };

function settled(begin: (respond: ReplyCallback) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
    begin((reply) => (reply.ok ? resolve() : reject(reply.refusal))),
  );
}
