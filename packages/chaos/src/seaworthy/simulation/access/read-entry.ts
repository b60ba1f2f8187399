// Translates log entries into the model's terms. The model learns only two things from the log: which commands were
// issued, and in which order.
import { decodeCommand, decodeTransaction, peekOperation } from '@seaworthy/client/wire';
import type { Settings } from '@seaworthy/kv-server';

import {
  intervalOf,
  textOf,
  type Change,
  type Credential,
  type Permission,
  type Request,
} from './model/request.ts';
import type { Passwords } from './passwords.ts';

/** The first bytes of the commands that only servers write. */
const FIRST_BYTE = { settings: 0xf0, batch: 0xf1, access: 0xf3, succession: 0xf5, sender: 0xf6 } as const;
const LENGTH_BYTES = 4;
const HEADER_BYTES = 32;
const TIME_OFFSET = 8;
/** The flag that is set on a command if the server that received it knew that access control was on. */
const CHECKED = 128;

export interface LoggedRequest {
  readonly type: 'request';
  readonly request: Request;
  readonly sender: Credential;
  /** 0 if a follower forwarded the request. */
  readonly time: number;
  /** The id of a new token or login; else empty. */
  readonly token: string;
  /** The user for whom a session is opened. */
  readonly owner: string | null;
}

export type Logged =
  | LoggedRequest
  | { readonly type: 'settings'; readonly settings: Settings }
  | { readonly type: 'succession'; readonly floor: number };

interface LoggedPermission {
  readonly key: string;
  readonly end: string | null;
  readonly read: boolean;
  readonly write: boolean;
}

/** The union of the fields of all logged access changes. Each change has only some of them. */
interface LoggedChange {
  readonly do: Exclude<Change['do'], 'login'> | 'open-session';
  readonly name: string;
  readonly id: string;
  readonly user: string;
  readonly role: string;
  readonly has: boolean;
  readonly ttlMs: number | null;
  readonly isActive: boolean;
  readonly alarm: { readonly kind: string; readonly member: string };
  readonly permission: LoggedPermission;
  readonly permissions: readonly LoggedPermission[];
  readonly when?: 'new' | 'there';
  readonly strict?: boolean;
  readonly password?: string | null;
  readonly roles?: readonly string[];
}

/** The commands in an entry that matter to the model. Feature levels, checkpoints and traces are skipped. */
export function readEntry(data: Uint8Array, passwords: Passwords): readonly Logged[] {
  const logged: Logged[] = [];
  let sender: Credential | null = null;
  for (const bytes of recordsIn(Buffer.from(data))) {
    const [first, flags = 0] = bytes;
    const unnamed: Credential = { by: (flags & CHECKED) === 0 ? 'nobody' : 'server' };
    if (first === FIRST_BYTE.sender) sender = senderIn(bytes, passwords);
    else if (first === FIRST_BYTE.settings)
      logged.push({ type: 'settings', settings: JSON.parse(bytes.toString('utf8', 1)) as Settings });
    else if (first === FIRST_BYTE.succession)
      logged.push({ type: 'succession', floor: bytes.readDoubleLE(1) });
    else if (first === FIRST_BYTE.access || peekOperation(bytes) !== undefined) {
      const change =
        first === FIRST_BYTE.access
          ? (JSON.parse(bytes.toString('utf8', HEADER_BYTES)) as LoggedChange)
          : null;
      logged.push({
        type: 'request',
        request: change === null ? commandIn(bytes) : changeOf(change, passwords),
        sender: sender ?? unnamed,
        time: bytes.readDoubleLE(TIME_OFFSET),
        token: change?.do === 'add-token' ? change.id : '',
        owner: change?.do === 'open-session' ? change.user : null,
      });
    }
  }
  return logged;
}

/** Splits a batch into its records. An entry that is not a batch is returned as a single record. */
export function recordsIn(data: Buffer): readonly Buffer[] {
  if (data[0] !== FIRST_BYTE.batch) return [data];
  const records: Buffer[] = [];
  for (let at = 1; at < data.length;) {
    const start = at + LENGTH_BYTES;
    at = start + data.readUInt32LE(at);
    records.push(data.subarray(start, at));
  }
  return records;
}

function senderIn(bytes: Buffer, passwords: Passwords): Credential | null {
  if (bytes.length === 1) return null;
  const [user, by, proof] = JSON.parse(bytes.toString('utf8', 1)) as [string, Credential['by'], string];
  if (by === 'password') return { by, user, password: passwords.reveal(proof) };
  return by === 'token' ? { by, id: proof } : { by: 'certificate', user };
}

function commandIn(bytes: Buffer): Request {
  const { request, session, sequence, floor } = decodeCommand(bytes);
  const key = { session, sequence, floor };
  switch (request.op) {
    case 'open-session':
      return { do: request.op };
    case 'close-session':
      return { do: request.op, session };
    case 'put':
    case 'append':
      return { do: request.op, key, name: textOf(request.key), value: textOf(request.value) };
    case 'delete':
      return { do: request.op, key, name: textOf(request.key) };
    case 'cas': {
      const expected = request.expected === null ? null : textOf(request.expected);
      return { do: request.op, key, name: textOf(request.key), expected, value: textOf(request.value) };
    }
    case 'txn':
      return { do: request.op, key, transaction: decodeTransaction(request.body) };
    case 'get':
    case 'query':
    case 'watch':
      throw new RangeError(`a server has logged a ${request.op}`);
  }
}

function changeOf(change: LoggedChange, passwords: Passwords): Request {
  const { name, user, when, strict } = change;
  const password = typeof change.password === 'string' ? passwords.reveal(change.password) : change.password;
  switch (change.do) {
    case 'disable':
    case 'open-session':
      return { do: change.do };
    case 'enable':
      return { do: change.do, strict };
    case 'create-root':
      return { do: change.do, password: password ?? '', strict };
    case 'set-user':
      return { do: change.do, name, when, password, roles: change.roles };
    case 'set-user-role':
      return { do: change.do, name, role: change.role, has: change.has };
    case 'set-role':
      return { do: change.do, name, when, permissions: change.permissions.map(permissionOf) };
    case 'set-permission':
      return { do: change.do, name, permission: permissionOf(change.permission) };
    case 'delete-user':
    case 'delete-role':
      return { do: change.do, name };
    case 'delete-token':
      return { do: change.do, name: change.id };
    case 'add-token':
      return typeof password === 'string'
        ? { do: 'login', user, password }
        : { do: change.do, user, ttlMs: change.ttlMs };
    case 'set-alarm':
      return {
        do: change.do,
        alarm: `${change.alarm.kind} ${change.alarm.member}`,
        isActive: change.isActive,
      };
  }
}

function permissionOf({ key, end, read, write }: LoggedPermission): Permission {
  const range = { key: Buffer.from(key, 'base64'), end: end === null ? null : Buffer.from(end, 'base64') };
  return { ...intervalOf(range), read, write };
}
