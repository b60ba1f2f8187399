import { CommandReader, type ErrorReply } from '@seaworthy/client/wire';

import { encodeAccess, type AccessChange } from '../../machine/access/changes.ts';
import { lacksRoot, whyChangeDenied, whyDenied, WRONG_TOKEN } from '../../machine/access/judge.ts';
import type { Sender } from '../../machine/access/sender.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { rulesAt } from '../../machine/level-rules.ts';
import { AWAITS_ACCESS, AWAITS_ROOT, refusal } from '../refusals.ts';
import { Authenticator } from './authenticator.ts';
import type { Caller } from './caller.ts';
import type { Passwords } from './passwords.ts';

/**
 * Receives the refusal, or null if the request is allowed. `sender` is the authenticated user, if the request needed
 * authentication.
 */
export type OnVerdict = (why: ErrorReply | null, sender?: Sender) => void;

type OnIdentity = (identity: Sender | ErrorReply) => void;

/**
 * Calls `done` once every acknowledged write has been applied on this node, or with the reason why it could not catch
 * up.
 */
type CatchUp = (done: (why: ErrorReply | null) => void) => void;

/** Authorises requests against this replica's state. Writes are checked again when they are applied. */
export class AccessGuard {
  readonly authenticator: Authenticator;
  /** Whether clients are refused for as long as there are no users. */
  requiresUsers = false;
  /** Whether clients are refused for as long as access control is off. */
  requiresAccess = false;
  /** Why access control must not be turned on or off, given how the ports are protected; null if it may be. */
  whyNotTurned: (isOn: boolean) => string | null = () => null;
  readonly #machine: KvStateMachine;
  readonly #command = new CommandReader();
  readonly #catchUp: CatchUp;
  /**
   * The pending requests, in order, of each caller whose token may have been issued by an entry that this replica has
   * not applied yet.
   */
  readonly #waiting = new Map<Caller, OnIdentity[]>();

  constructor(machine: KvStateMachine, passwords: Passwords, catchUp: CatchUp = (done) => done(null)) {
    this.#catchUp = catchUp;
    this.#machine = machine;
    this.authenticator = new Authenticator(machine, passwords);
  }

  /** Whether requests have to be authorised. */
  get isOn(): boolean {
    return this.#machine.access.isOn || this.whyClosed !== null;
  }

  /** The refusal that every client gets until access control is on; null if clients are served. */
  get whyClosed(): ErrorReply | null {
    if (this.requiresUsers && this.#machine.access.users.size === 0) return AWAITS_ROOT;
    return this.requiresAccess && !this.#machine.access.isOn ? AWAITS_ACCESS : null;
  }

  /** The caller's user name; null if the caller is not authenticated or access control is off. */
  userOf(caller: Caller): string | null {
    const identity = this.isOn ? this.authenticator.of(caller) : null;
    return identity !== null && 'user' in identity ? identity.user : null;
  }

  /**
   * Authenticates a caller. This is synchronous, unless the caller's password must be verified or its token is unknown.
   */
  authenticate(caller: Caller, done: OnVerdict): void {
    this.#judge(caller, done, () => null);
  }

  /** Checks whether the caller may execute a command. */
  judge(caller: Caller | 'trusted', encoded: Uint8Array, done: OnVerdict): void {
    if (caller === 'trusted') return done(null);
    this.#judge(caller, done, (sender) => whyDenied(this.#machine, sender, this.#command.read(encoded)));
  }

  /**
   * Whether a follower may admit the caller's write by its own copy of the rights, which saves a round trip to the
   * leader. The replicas must check all of it again, and they do not check the expiry of a login. A new right may
   * arrive only during the check. An HTTP request then proceeds, and a native client retries, but other callers would fail.
   */
  mayForwardAtOnce(caller: Caller): boolean {
    const { access, level } = this.#machine;
    if ((caller.door !== 'websocket' && caller.door !== 'http') || !rulesAt(level).checksSenders)
      return false;
    const identity = this.authenticator.of(caller);
    const hasToken = identity !== null && 'by' in identity && identity.by === 'token';
    return !hasToken || access.tokens.get(identity.credential)?.isLogin !== true;
  }

  /** Checks whether the caller has the root role. */
  judgeRoot(caller: Caller, done: OnVerdict): void {
    this.#judge(caller, done, ({ user }) =>
      this.#machine.access.rightsOf(user)?.isRoot === true ? null : lacksRoot(user),
    );
  }

  /** Checks whether the caller may make this change to users, roles or tokens. */
  judgeChange(caller: Caller, change: AccessChange, done: OnVerdict): void {
    this.#judge(caller, done, (sender) => whyChangeDenied(this.#machine, sender, change));
  }

  /**
   * Calls `done` with the command that opens a session owned by the caller's user. The owner is recorded even while
   * access control is off, so that the session remains usable after access control is turned on. If access control is
   * turned on while the owner is being looked up, `refuse` is called instead, because the request was never authorised.
   */
  ownSession(
    caller: Caller,
    encoded: Uint8Array,
    done: (entry: Uint8Array) => void,
    refuse: OnVerdict,
  ): void {
    if (this.#machine.access.users.size === 0) return done(encoded);
    const wasOn = this.isOn;
    this.#find(caller, (identity) => {
      if (this.isOn && !wasOn)
        return refuse(refusal('busy', 'access control was turned on a moment ago; try again'));
      done('user' in identity ? encodeAccess({ do: 'open-session', user: identity.user }) : encoded);
    });
  }

  #judge(caller: Caller, done: OnVerdict, whyNot: (sender: Sender) => ErrorReply | null): void {
    if (!this.isOn) return done(null);
    if (!this.#machine.access.isOn) return done(this.whyClosed);
    this.#find(caller, (identity) => {
      if ('code' in identity) done(identity);
      else done(whyNot(identity), identity);
    });
  }

  #find(caller: Caller, done: OnIdentity): void {
    const waiting = this.#waiting.size === 0 ? undefined : this.#waiting.get(caller);
    if (waiting !== undefined) return void waiting.push(done);
    const identity = this.authenticator.of(caller);
    if (identity === WRONG_TOKEN && this.authenticator.lastUserOf(caller) === null)
      return this.#findNewToken(caller, done);
    if (identity !== null) return done(identity);
    void this.authenticator.verifyPassword(caller).then((busy) => {
      if (busy === null) this.#find(caller, done);
      else done(busy);
    });
  }

  /**
   * Catches up with the leader and then looks for the caller's token again, because another member may have issued the
   * token a moment ago.
   */
  #findNewToken(caller: Caller, done: OnIdentity): void {
    const waiting = [done];
    this.#waiting.set(caller, waiting);
    this.#catchUp((why) => {
      this.#waiting.delete(caller);
      for (const each of waiting) each(why ?? this.authenticator.of(caller) ?? WRONG_TOKEN);
    });
  }
}
