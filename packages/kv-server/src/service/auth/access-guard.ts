import { CommandReader, type ErrorReply } from '@seaworthy/client/wire';

import { encodeAccess, type AccessChange } from '../../machine/access/changes.ts';
import { lacksRoot, noSession, whyChangeDenied, whyDenied } from '../../machine/access/judge.ts';
import { LOCKED_OUT, locksOut } from '../../machine/access/last-root.ts';
import { SENDER_LEVEL, type Sender } from '../../machine/access/sender.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { Authenticator } from './authenticator.ts';
import type { Caller } from './caller.ts';
import type { Passwords } from './passwords.ts';

/** Hears why a request is refused, or null. `sender`: who may make it; missing where nobody is asked. */
export type OnVerdict = (why: ErrorReply | null, sender?: Sender) => void;

/** Decides what visitors may do, by what this replica knows. Writes are judged again when they are applied. */
export class AccessGuard {
  readonly authenticator: Authenticator;
  readonly #machine: KvStateMachine;
  readonly #command = new CommandReader();

  constructor(machine: KvStateMachine, passwords: Passwords) {
    this.#machine = machine;
    this.authenticator = new Authenticator(machine, passwords);
  }

  get isOn(): boolean {
    return this.#machine.access.isOn;
  }

  /** The user that a visitor is known to be; null where it is none, or where nobody asks. */
  userOf(caller: Caller): string | null {
    const identity = this.isOn ? this.authenticator.of(caller) : null;
    return identity !== null && 'user' in identity ? identity.user : null;
  }

  /** Finds out who a visitor is: at once, unless its password is new. */
  authenticate(caller: Caller, done: OnVerdict): void {
    this.#judge(caller, done, () => null);
  }

  /** Whether a visitor may have a command carried out. */
  judge(caller: Caller | 'trusted', encoded: Uint8Array, done: OnVerdict): void {
    if (caller === 'trusted') return done(null);
    this.#judge(caller, done, (sender) => this.#whyDenied(sender, encoded));
  }

  /** Whether a visitor may do everything. */
  judgeRoot(caller: Caller, done: OnVerdict): void {
    this.#judge(caller, done, ({ user }) =>
      this.#machine.access.rightsOf(user)?.isRoot === true ? null : lacksRoot(user),
    );
  }

  /** Whether a visitor may make a change of access. */
  judgeChange(caller: Caller, change: AccessChange, done: OnVerdict): void {
    this.#judge(caller, done, (sender) => whyChangeDenied(this.#machine, sender, change));
  }

  /** Why a change would lock root out of a server without client certificates, where the replicas are too old to see that. */
  whyLockedOut(change: AccessChange): ErrorReply | null {
    const { access, logTime, level } = this.#machine;
    return level < SENDER_LEVEL && locksOut(access, change, logTime) ? LOCKED_OUT : null;
  }

  /**
   * Calls `done` with the command that opens a session for its user. It has one also where nobody asks yet, so that it goes on when
   * access control is turned on.
   */
  ownSession(caller: Caller, encoded: Uint8Array, done: (entry: Uint8Array) => void): void {
    if (this.#machine.access.users.size === 0) return done(encoded);
    this.#find(caller, (identity) =>
      done('user' in identity ? encodeAccess({ do: 'open-session', user: identity.user }) : encoded),
    );
  }

  #judge(caller: Caller, done: OnVerdict, whyNot: (sender: Sender) => ErrorReply | null): void {
    if (!this.isOn) return done(null);
    this.#find(caller, (identity) => {
      if ('code' in identity) done(identity);
      else done(whyNot(identity), identity);
    });
  }

  #find(caller: Caller, done: (identity: Sender | ErrorReply) => void): void {
    const identity = this.authenticator.of(caller);
    if (identity !== null) return done(identity);
    void this.authenticator.verifyPassword(caller).then((busy) => {
      if (busy === null) this.#find(caller, done);
      else done(busy);
    });
  }

  #whyDenied(sender: Sender, encoded: Uint8Array): ErrorReply | null {
    const machine = this.#machine;
    const command = this.#command.read(encoded);
    const { session } = command;
    // Older replicas do not look at the owner, and another user may open this session before the command is applied.
    if (machine.level < SENDER_LEVEL && session !== 0 && machine.ownerOf(session) === undefined)
      return noSession(session, sender);
    return whyDenied(machine, sender, command);
  }
}
