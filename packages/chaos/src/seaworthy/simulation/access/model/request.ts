import type { IdempotencyKey, KeyRange, Transaction } from '@seaworthy/client/wire';

/** The credential that a request presents. A `forgery` has the id of a real token, but a wrong secret. */
export type Credential =
  | { readonly by: 'nobody' }
  | { readonly by: 'server' }
  | { readonly by: 'password'; readonly user: string; readonly password: string }
  | { readonly by: 'token' | 'forgery'; readonly id: string }
  | { readonly by: 'certificate'; readonly user: string };

/** The keys from `from` (inclusive) to `to` (exclusive). If `to` is null, the interval has no upper bound. */
export interface Interval {
  readonly from: string;
  readonly to: string | null;
}

export interface Permission extends Interval {
  readonly read: boolean;
  readonly write: boolean;
}

/** A precondition on a name: with `new` it must not exist yet, and with `there` it must exist. */
export type When = 'new' | 'there' | undefined;

/** A change of users, roles, tokens, rules or alarms. A field that is undefined stays as it is. */
export type Change =
  | { readonly do: 'enable'; readonly strict: boolean | undefined }
  | { readonly do: 'disable' }
  | { readonly do: 'create-root'; readonly password: string; readonly strict: boolean | undefined }
  | {
      readonly do: 'set-user';
      readonly name: string;
      readonly when: When;
      readonly password: string | null | undefined;
      readonly roles: readonly string[] | undefined;
    }
  | {
      readonly do: 'set-role';
      readonly name: string;
      readonly when: When;
      readonly permissions: readonly Permission[];
    }
  | { readonly do: 'delete-user' | 'delete-role' | 'delete-token'; readonly name: string }
  | { readonly do: 'set-user-role'; readonly name: string; readonly role: string; readonly has: boolean }
  | { readonly do: 'set-permission'; readonly name: string; readonly permission: Permission }
  | { readonly do: 'add-token'; readonly user: string; readonly ttlMs: number | null }
  | { readonly do: 'login'; readonly user: string; readonly password: string }
  | { readonly do: 'set-alarm'; readonly alarm: string; readonly isActive: boolean };

/**
 * A read of the state that a {@link Change} modifies. `etcd-status` is one of the calls for which the strict rules
 * require a login.
 */
export interface Inspection {
  readonly do: 'show-access' | 'list-users' | 'list-roles' | 'list-tokens' | 'etcd-status' | 'back-up';
}

/** A write of keys or leases. */
export type Write = { readonly key: IdempotencyKey } & (
  | { readonly do: 'put' | 'append'; readonly name: string; readonly value: string }
  | { readonly do: 'delete'; readonly name: string }
  | { readonly do: 'cas'; readonly name: string; readonly expected: string | null; readonly value: string }
  | { readonly do: 'txn'; readonly transaction: Transaction }
);

export type Read =
  | { readonly do: 'get'; readonly name: string; readonly isSerializable: boolean }
  | { readonly do: 'query'; readonly transaction: Transaction; readonly isSerializable: boolean }
  | { readonly do: 'watch'; readonly range: KeyRange };

export type SessionCommand =
  { readonly do: 'open-session' } | { readonly do: 'close-session'; readonly session: number };

/** A request of the native protocol. */
export type Command = Write | Read | SessionCommand;

export type Request = Command | Change | Inspection;

const WRITES: readonly Request['do'][] = ['put', 'append', 'delete', 'cas', 'txn'];
const READS: readonly Request['do'][] = ['get', 'query', 'watch'];

export function isWrite(request: Request): request is Write {
  return WRITES.includes(request.do);
}

export function isRead(request: Request): request is Read {
  return READS.includes(request.do);
}

export function isCommand(request: Request): request is Command {
  return isWrite(request) || isRead(request) || request.do.endsWith('-session');
}

/** The keys and values in these runs are ASCII, so the resulting strings sort in the same order as the bytes. */
export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}

export function intervalOf({ key, end }: KeyRange): Interval {
  if (end === null) return only(textOf(key));
  return { from: textOf(key), to: end.length === 0 ? null : textOf(end) };
}

/** The interval that holds one key. */
export function only(key: string): Interval {
  return { from: key, to: `${key}\0` };
}

export function contains({ from, to }: Interval, key: string): boolean {
  return from <= key && (to === null || key < to);
}

/**
 * Returns a string that is the same for equal requests, regardless of the order of their fields, and of which class
 * holds their bytes.
 */
export function describeRequest(request: Request): string {
  const plain = (value: unknown): unknown => {
    if (value instanceof Uint8Array) return textOf(value);
    if (Array.isArray(value)) return value.map(plain);
    if (typeof value !== 'object' || value === null) return value;
    const fields = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(fields.map(([name, field]) => [name, plain(field)]));
  };
  return JSON.stringify(plain(request));
}
