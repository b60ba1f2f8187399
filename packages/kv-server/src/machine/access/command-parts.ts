/*
 * Describes what a command can read or change. The check of permissions and the server's interceptors both work from
 * this description, so neither can overlook an access that the other knows about.
 */
import {
  decodeLoggedTransaction,
  decodeWatch,
  type Action,
  type CommandReader,
  type KeyRange,
  type Transaction,
} from '@seaworthy/client/wire';

import type { Right } from './role.ts';

/** A condition or an action of a command. */
export interface CommandPart {
  readonly name:
    | 'get'
    | 'watch'
    | 'compare'
    | 'put'
    | 'append'
    | 'increment'
    | 'touch'
    | 'delete'
    | 'grant'
    | 'renew'
    | 'revoke'
    | 'lease'
    | 'leases'
    | 'compact';
  readonly range?: KeyRange;
  /** Whether the part reads `range`, writes it, or both, as does a write whose answer reveals a stored value. */
  readonly rights: readonly Right[];
  readonly value?: Uint8Array;
  readonly by?: number;
  /** 0 stands for no lease. */
  readonly lease?: number;
  /** What the part does with all keys of `lease`. A key that is attached to the lease will expire with them. */
  readonly onLeasedKeys?: 'get' | 'delete' | 'attach' | undefined;
  readonly ttlMs?: number;
  readonly revision?: number;
}

const NONE: readonly Right[] = [];
const READ: readonly Right[] = ['read'];
const WRITE: readonly Right[] = ['write'];
const BOTH: readonly Right[] = ['read', 'write'];

/**
 * The parts of a command, in all its branches. `decode` reads the body of a transaction. Throws a `WireError` if the
 * body is invalid.
 */
export function partsOf(
  command: CommandReader,
  decode: (body: Uint8Array) => Transaction = decodeLoggedTransaction,
): CommandPart[] {
  const { op } = command;
  switch (op) {
    case 'open-session':
    case 'close-session':
      return [];
    case 'get':
      return [{ name: op, range: single(command.key), rights: READ }];
    case 'delete':
      return [{ name: op, range: single(command.key), rights: WRITE }];
    case 'put':
    case 'append':
      return [{ name: op, range: single(command.key), rights: WRITE, value: command.value }];
    case 'cas': {
      const range = single(command.key);
      // A failed compare-and-set returns the current value.
      return [
        { name: 'compare', range, rights: READ },
        { name: 'put', range, rights: BOTH, value: command.value },
      ];
    }
    case 'watch':
      return [{ name: op, range: decodeWatch(command.body).range, rights: READ }];
    case 'txn':
    case 'query':
      return addParts([], decode(command.body));
  }
}

function addParts(parts: CommandPart[], transaction: Transaction): CommandPart[] {
  for (const { range } of transaction.if) parts.push({ name: 'compare', range, rights: READ });
  for (const action of [...transaction.then, ...transaction.else])
    if (action.do === 'choose') addParts(parts, action);
    else parts.push(partOf(action));
  return parts;
}

function partOf(action: Exclude<Action, { do: 'choose' }>): CommandPart {
  switch (action.do) {
    case 'get':
      return { name: 'get', range: action.range, rights: READ };
    case 'put': {
      const { value, lease } = action;
      const [range, rights] = [single(action.key), writing(action)];
      const onLeasedKeys = lease === 0 ? undefined : 'attach';
      return action.keeps?.value === true
        ? { name: 'touch', range, rights, lease, onLeasedKeys }
        : { name: 'put', range, rights, value, lease, onLeasedKeys };
    }
    case 'append':
      return { name: 'append', range: single(action.key), rights: writing(action), value: action.value };
    case 'add':
      return { name: 'increment', range: single(action.key), rights: BOTH, by: action.amount };
    case 'delete':
      return { name: 'delete', range: action.range, rights: writing(action) };
    case 'grant':
      return { name: 'grant', rights: NONE, lease: action.lease, ttlMs: action.ttlMs };
    case 'renew':
      return { name: 'renew', rights: NONE, lease: action.lease };
    case 'revoke':
      return { name: 'revoke', rights: NONE, lease: action.lease, onLeasedKeys: 'delete' };
    case 'lease':
      return {
        name: 'lease',
        rights: NONE,
        lease: action.lease,
        onLeasedKeys: action.keys ? 'get' : undefined,
      };
    case 'leases':
      return { name: 'leases', rights: NONE };
    case 'compact':
      return { name: 'compact', rights: NONE, revision: action.revision };
  }
}

function writing({ previous }: { readonly previous: boolean }): readonly Right[] {
  return previous ? BOTH : WRITE;
}

function single(key: Uint8Array): KeyRange {
  return { key, end: null };
}
