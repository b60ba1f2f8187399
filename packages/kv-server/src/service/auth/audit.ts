import {
  CommandReader,
  decodeTransaction,
  WIDE_SHAPE,
  decodeWatch,
  isReadOnly,
  type Action,
  type KeyRange,
  type Reply,
  type Transaction,
} from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

import { asObserved, type RequestContext } from '../request-context.ts';
import type { OnChanges } from '../watch/watches.ts';
import type { AccessGuard } from './access-guard.ts';
import type { Caller } from './caller.ts';
import { NO_ANSWER } from './privileges.ts';

/** Keys as they are logged. They are encoded in base64 unless they are valid UTF-8. */
type Keys = Readonly<Record<string, string>>;

/** One operation of a request, with its keys. Values are never logged. */
export type AuditedPart = Readonly<Record<'do', string>> & Keys;

/** One request and its result. */
export interface AuditRecord {
  /** The time by this server's clock, in milliseconds since 1970. */
  readonly time: number;
  /** Null if access control is off or the caller is not authenticated. */
  readonly user: string | null;
  /** If the password was wrong, the user that the caller claimed to be, provided that this user exists. */
  readonly claimedUser?: string;
  readonly from: string;
  /** The API that received the request. */
  readonly door: Caller['door'];
  readonly op: string;
  readonly parts: readonly AuditedPart[];
  /** `ok`, or the code of the refusal. */
  readonly result: string;
  /** Present if the conditions of a compare-and-set or a transaction did not hold. */
  readonly succeeded?: false;
  readonly revision?: number;
}

export interface AuditOptions {
  readonly write: (record: AuditRecord) => void;
  /** Whether successful reads are logged too. Default false. */
  readonly reads?: boolean;
  /** @internal Why records are being lost; null if they are not. */
  readonly failure?: () => string | null;
}

const READS: ReadonlySet<string> = new Set(['get', 'query', 'watch']);
const CONDITIONAL: ReadonlySet<string> = new Set(['cas', 'txn', 'query']);
const DENIALS: ReadonlySet<string> = new Set(['unauthenticated', 'permission_denied']);

/** The audit log: records each request with its user and result. */
export class Audit {
  readonly #options: AuditOptions;
  readonly #clock: Clock;
  readonly #guard: AccessGuard;
  readonly #command = new CommandReader();

  constructor(options: AuditOptions, clock: Clock, guard: AccessGuard) {
    this.#options = options;
    this.#clock = clock;
    this.#guard = guard;
  }

  /** Wraps `respond` so that the reply is logged. */
  follow(
    caller: Caller,
    encoded: Uint8Array,
    respond: (reply: Reply) => void,
    context: Pick<RequestContext, 'succeededIn'> = {},
  ): (reply: Reply) => void {
    return (reply) => {
      this.#record(caller, encoded, asObserved(reply, context));
      respond(reply);
    };
  }

  /**
   * Like {@link follow}, but for an open watch, which is authorised before each answer. Logs whether the watch was
   * allowed or denied.
   */
  followWatch(caller: Caller, encoded: Uint8Array, onChanges: OnChanges): OnChanges {
    if (this.#options.reads === true)
      this.#guard.judge(caller, encoded, (why) => {
        if (why === null) this.#record(caller, encoded, { ok: true, answer: NO_ANSWER });
      });
    return (reply, hasMore) => {
      if (!reply.ok && DENIALS.has(reply.refusal.code)) this.#record(caller, encoded, reply);
      onChanges(reply, hasMore);
    };
  }

  /** Logs an action. It is called directly for actions that are not store commands. */
  note(caller: Caller, op: string, parts: readonly AuditedPart[], reply: Reply): void {
    const { door, from } = caller;
    this.#options.write({
      time: this.#clock.wallNow(),
      ...this.#who(caller, reply),
      from,
      door,
      op,
      parts,
      result: reply.ok ? 'ok' : reply.refusal.code,
      ...(reply.ok && !reply.answer.succeeded && CONDITIONAL.has(op) ? { succeeded: false } : {}),
      ...(reply.ok && reply.answer.revision > 0 ? { revision: reply.answer.revision } : {}),
    });
  }

  #who(caller: Caller, reply: Reply): Pick<AuditRecord, 'user' | 'claimedUser'> {
    const { authenticator } = this.#guard;
    // Fall back to the caller's last known user, because the request itself may have revoked the credential or turned
    // access control off.
    if (reply.ok || reply.refusal.code !== 'unauthenticated')
      return { user: this.#guard.userOf(caller) ?? authenticator.lastUserOf(caller) };
    const claimedUser = authenticator.claimOf(caller);
    return claimedUser === null ? { user: null } : { user: null, claimedUser };
  }

  #record(caller: Caller, encoded: Uint8Array, reply: Reply): void {
    // A malformed command has no keys to log.
    const { op, parts, isRead } = this.#read(encoded) ?? { op: 'unreadable', parts: [], isRead: false };
    if (isRead && reply.ok && this.#options.reads !== true) return;
    this.note(caller, op, parts, reply);
  }

  #read(encoded: Uint8Array): { op: string; parts: readonly AuditedPart[]; isRead: boolean } | null {
    try {
      const command = this.#command.read(encoded);
      const { op } = command;
      if (op === 'txn' || op === 'query') {
        const transaction = decodeTransaction(command.body, undefined, WIDE_SHAPE);
        return { op, parts: partsOf(transaction), isRead: isReadOnly(transaction) };
      }
      if (op === 'watch') return { op, parts: [part(op, decodeWatch(command.body).range)], isRead: true };
      if (op === 'open-session' || op === 'close-session') return { op, parts: [], isRead: true };
      return { op, parts: [part(op, { key: command.key, end: null })], isRead: READS.has(op) };
    } catch {
      return null;
    }
  }
}

function partsOf(transaction: Transaction): AuditedPart[] {
  return [
    ...transaction.if.map(({ range }) => part('compare', range)),
    ...[...transaction.then, ...transaction.else].flatMap(partsIn),
  ];
}

function partsIn(action: Action): AuditedPart[] {
  if (action.do === 'choose') return partsOf(action);
  if ('range' in action) return [part(action.do, action.range)];
  if ('key' in action) return [part(action.do, { key: action.key, end: null })];
  return [{ do: action.do, ...('lease' in action ? { lease: String(action.lease) } : {}) }];
}

function part(what: string, { key, end }: KeyRange): AuditedPart {
  if (end === null) return { do: what, ...text('key', key) };
  return { do: what, ...text('from', key), ...(end.length === 0 ? {} : text('to', end)) };
}

function text(name: string, bytes: Uint8Array): Keys {
  const buffer = Buffer.from(bytes);
  const string = buffer.toString('utf8');
  return Buffer.from(string).equals(buffer)
    ? { [name]: string }
    : { [`${name}Base64`]: buffer.toString('base64') };
}
