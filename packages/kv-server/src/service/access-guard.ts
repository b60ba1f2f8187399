import { CommandReader, type Refusal } from '@seaworthy/client/wire';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { encodeAccess } from '../machine/access/changes.ts';
import { missingFor, type Need } from '../machine/access/needs.ts';
import { Identities, type Identity } from './identities.ts';
import type { Passwords } from './passwords.ts';
import { refusal } from './refusals.ts';
import type { Visitor } from './visitor.ts';

/** Decides what visitors may do, by what this replica knows. */
export class AccessGuard {
  readonly #machine: KvStateMachine;
  readonly #identities: Identities;
  readonly #command = new CommandReader();

  constructor(machine: KvStateMachine, passwords: Passwords) {
    this.#machine = machine;
    this.#identities = new Identities(machine, passwords);
  }

  get isOn(): boolean {
    return this.#machine.access.isOn;
  }

  /** The user that a visitor is known to be; null where it is none, or where nobody asks. */
  userOf(visitor: Visitor): string | null {
    const identity = this.isOn ? this.#identities.of(visitor) : null;
    return identity !== null && 'user' in identity ? identity.user : null;
  }

  /** Finds out who a visitor is, after which {@link userOf} knows. */
  async recognise(visitor: Visitor): Promise<void> {
    await new Promise<void>((resolve) => this.#identify(visitor, () => resolve()));
  }

  /** Calls `done` with why a visitor may not have a command carried out, or with null: at once, unless its password is new. */
  judge(visitor: Visitor | undefined, encoded: Uint8Array, done: (why: Refusal | null) => void): void {
    if (visitor === undefined || !this.isOn) return done(null);
    this.#identify(visitor, (identity) => {
      if (identity === null) done(null);
      else if ('code' in identity) done(identity);
      else done(this.#whyDenied(identity, encoded));
    });
  }

  /** {@link judge} for what only those may do who may do everything. */
  judgeRoot(visitor: Visitor, done: (why: Refusal | null) => void): void {
    this.#identify(visitor, (identity) => {
      if (identity === null || ('rights' in identity && identity.rights.isRoot)) done(null);
      else if ('code' in identity) done(identity);
      else done(refusal('permission_denied', `${identity.user} lacks the role root`));
    });
  }

  /**
   * Calls `done` with the command that opens a session for its user. It has one also where nobody asks yet, so that it goes on when
   * access control is turned on.
   */
  ownSession(visitor: Visitor, encoded: Uint8Array, done: (entry: Uint8Array) => void): void {
    if (this.#machine.access.users.size === 0) return done(encoded);
    this.#find(visitor, (identity) =>
      done('user' in identity ? encodeAccess({ do: 'open-session', user: identity.user }) : encoded),
    );
  }

  /** Gives null where nobody asks. */
  #identify(visitor: Visitor, done: (identity: Identity | Refusal | null) => void): void {
    if (this.isOn) this.#find(visitor, done);
    else done(null);
  }

  #find(visitor: Visitor, done: (identity: Identity | Refusal) => void): void {
    const identity = this.#identities.of(visitor);
    if (identity !== null) return done(identity);
    void this.#identities.examine(visitor).then((busy) => {
      if (busy === null) this.#find(visitor, done);
      else done(busy);
    });
  }

  #whyDenied({ user, rights }: Identity, encoded: Uint8Array): Refusal | null {
    const command = this.#command.read(encoded);
    const { session } = command;
    if (session !== 0) {
      const owner = this.#machine.ownerOf(session);
      // It would be told what was answered to somebody else.
      if (owner !== undefined && owner !== user)
        return refusal('session_expired', `session ${session} is not one of ${user}`);
    }
    const missing = missingFor(rights, command, this.#machine.leasedKeys);
    return missing === null ? null : refusal('permission_denied', `${user} may not ${described(missing)}`);
  }
}

function described({ right, range: { key, end } }: Need): string {
  const text = (bytes: Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString('utf8'));
  if (end === null) return `${right} the key ${text(key)}`;
  return `${right} the keys from ${text(key)}${end.length === 0 ? ' on' : ` up to ${text(end)}`}`;
}
