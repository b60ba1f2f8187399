import type { Answer, ErrorReply, Reply } from '@seaworthy/client/wire';

import { encodeAccess, whyInvalid, type AccessChange } from '../../machine/access/changes.ts';
import type { Sender } from '../../machine/access/sender.ts';
import type { ReplyCallback } from '../../util/reply-callback.ts';
import { refusal } from '../refusals.ts';
import type { AccessGuard } from './access-guard.ts';
import type { Audit, AuditedPart } from './audit.ts';
import type { Caller } from './caller.ts';
import type { Passwords } from './passwords.ts';

export const NO_ANSWER: Answer = { succeeded: true, revision: 0, current: null, session: 0 };

export interface PrivilegesOptions {
  readonly guard: AccessGuard;
  readonly passwords: Passwords;
  readonly audit: Audit | null;
  /** Calls `run` when everything is applied here that anybody was told of before, or settles with why not. */
  readonly whenUpToDate: (respond: ReplyCallback, run: () => void) => void;
  /** Whether another server leads, which may know of changes that this one does not. */
  readonly follows: () => boolean;
  /** Whether clients can show a certificate here. */
  readonly takesCertificates: () => boolean;
  /** Writes an entry of the log that holds nothing else. */
  readonly write: (entry: Uint8Array, respond: ReplyCallback, sender: Sender | undefined) => void;
}

/** What not everybody may do, and is no command of the store. All methods reject with a `ErrorReply`. */
export class Privileges {
  readonly #options: PrivilegesOptions;

  constructor(options: PrivilegesOptions) {
    this.#options = options;
  }

  get passwords(): Passwords {
    return this.#options.passwords;
  }

  /** The user that a visitor is; null where it is none, or where nobody is asked. */
  async userOf(caller: Caller): Promise<string | null> {
    const { guard } = this.#options;
    return await new Promise((resolve) =>
      guard.authenticate(caller, (_, sender) => resolve(sender?.user ?? null)),
    );
  }

  /** {@link userOf} for a visitor that tries its credential: a failure is written down. Rejects where it could not be checked. */
  async logIn(caller: Caller): Promise<string | null> {
    const { guard, audit } = this.#options;
    const why = await new Promise<ErrorReply | null>((resolve) => guard.authenticate(caller, resolve));
    if (why === null) return guard.userOf(caller);
    const { credentials, authorization, certificate } = caller;
    if ((credentials ?? authorization ?? certificate) !== undefined)
      audit?.note(caller, 'login', [], { ok: false, refusal: why });
    // eslint-disable-next-line @typescript-eslint/only-throw-error -- doors turn refusals into errors of their own
    if (why.code === 'busy') throw why;
    return null;
  }

  /** Resolves when everything is applied here that anybody was told of before. */
  async catchUp(): Promise<void> {
    await settled((respond) => this.#options.whenUpToDate(respond, () => respond(DONE)));
  }

  /** Writes down who did something. */
  noteDone(caller: Caller, what: string, name: string): void {
    this.#options.audit?.note(caller, what, partsOf(what, name), DONE);
  }

  /** Resolves if a visitor may do everything, such as `what`. `serializable`: by what this replica knows, without a leader. */
  async requireRoot(caller: Caller, what: string, serializable = false): Promise<void> {
    const { guard, audit } = this.#options;
    // A follower may not know yet that access control is on. Without a leader it goes by what it knows, so that a cluster can be repaired.
    if (!guard.isOn && !serializable && this.#options.follows()) await this.catchUp().catch(() => undefined);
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

  /** Changes who may do what, if the visitor may: now, and when the change is applied. */
  async request(caller: Caller, change: AccessChange): Promise<void> {
    const { guard } = this.#options;
    const takesCertificates = this.#options.takesCertificates();
    await this.#write(caller, change, (respond) =>
      this.#options.whenUpToDate(respond, () =>
        guard.judgeChange(caller, change, (denied, sender) => {
          const why = denied ?? (takesCertificates ? null : guard.whyLockedOut(change));
          if (why === null) this.#options.write(encodeAccess(change, takesCertificates), respond, sender);
          else respond({ ok: false, refusal: why });
        }),
      ),
    );
  }

  /** Changes who may do what for the program itself, which may do everything. The visitor is only written down. */
  async change(caller: Caller, change: AccessChange): Promise<void> {
    await this.#write(caller, change, (respond) =>
      this.#options.write(encodeAccess(change), respond, undefined),
    );
  }

  async #write(caller: Caller, change: AccessChange, begin: (respond: ReplyCallback) => void): Promise<void> {
    const why = whyInvalid(change);
    const name = 'name' in change ? change.name : 'id' in change ? change.id : '';
    await settled((respond) => {
      if (why !== null) return respond({ ok: false, refusal: refusal('invalid_request', why) });
      begin((reply) => {
        this.#options.audit?.note(caller, change.do, partsOf(change.do, name), reply.ok ? DONE : reply);
        respond(reply);
      });
    });
  }
}

function partsOf(what: string, name: string): readonly AuditedPart[] {
  return name === '' ? [] : [{ do: what, name }];
}

const DONE: Reply = { ok: true, answer: NO_ANSWER };

function settled(begin: (respond: ReplyCallback) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- doors turn refusals into errors of their own
    begin((reply) => (reply.ok ? resolve() : reject(reply.refusal))),
  );
}
