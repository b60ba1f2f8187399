import {
  decodeLoggedTransaction,
  decodeWatch,
  type Action,
  type CommandReader,
  type KeyRange,
  type Transaction,
} from '@seaworthy/client/wire';

import type { Leases } from '../leases/leases.ts';
import type { Rights } from './rights.ts';
import type { Right } from './role.ts';

/** A right that an operation needs on all keys of a range, of a lease or of all leases; or the role root. */
export type Need =
  | { readonly right: Right; readonly range: KeyRange }
  | { readonly right: Right; readonly lease: number | 'all' }
  | 'root';

/** The first right that the user lacks for a command, or null if the command is allowed. */
export function missingFor(
  rights: Rights,
  command: CommandReader,
  leases: Leases,
  isStrict: boolean,
): Need | null {
  if (rights.isRoot) return null;
  // A fast path for the most frequent command, which avoids the generators.
  if (command.op === 'put' && rights.hasKey('write', command.key)) return null;
  // A lease's keys are checked once, however often a transaction names the lease.
  const seen = new Set<string>();
  for (const need of needsOf(command, isStrict)) {
    if (need === 'root') return need;
    if ('range' in need) {
      if (!rights.has(need.right, need.range)) return need;
    } else if (!seen.has(`${need.right} ${need.lease}`)) {
      seen.add(`${need.right} ${need.lease}`);
      for (const lease of need.lease === 'all' ? leases.all() : [leases.get(need.lease)])
        for (const key of lease?.keys ?? []) if (!rights.hasKey(need.right, key)) return need;
    }
  }
  return null;
}

/**
 * The rights that a command needs, in all its branches. Yields nothing if any authenticated user may run it.
 */
function* needsOf(command: CommandReader, isStrict: boolean): Generator<Need, void, undefined> {
  const { op } = command;
  switch (op) {
    case 'open-session':
    case 'close-session':
      return;
    case 'get':
      return yield* needs(single(command.key), 'read');
    case 'put':
    case 'append':
    case 'delete':
      return yield* needs(single(command.key), 'write');
    case 'cas':
      // A failed compare-and-set returns the current value.
      return yield* needs(single(command.key), 'read', 'write');
    case 'watch':
      return yield* needs(decodeWatch(command.body).range, 'read');
    case 'txn':
    case 'query':
      return yield* needsOfAll(decodeLoggedTransaction(command.body), isStrict);
  }
}

function* needsOfAll(transaction: Transaction, isStrict: boolean): Generator<Need, void, undefined> {
  for (const { range } of transaction.if) yield* needs(range, 'read');
  for (const action of [...transaction.then, ...transaction.else]) yield* needsOfAction(action, isStrict);
}

function* needsOfAction(action: Action, isStrict: boolean): Generator<Need, void, undefined> {
  switch (action.do) {
    case 'choose':
      return yield* needsOfAll(action, isStrict);
    case 'get':
      return yield* needs(action.range, 'read');
    case 'put':
      yield* writing(single(action.key), action.previous);
      // A lease's keys expire together, so attaching a key requires write access to all of them.
      if (action.lease !== 0) yield { right: 'write', lease: action.lease };
      return;
    case 'append':
      return yield* writing(single(action.key), action.previous);
    case 'add':
      return yield* writing(single(action.key), true);
    case 'delete':
      return yield* writing(action.range, action.previous);
    case 'revoke':
      return yield { right: 'write', lease: action.lease };
    case 'lease':
      if (action.keys) yield { right: 'read', lease: action.lease };
      return;
    case 'renew':
      if (isStrict) yield { right: 'write', lease: action.lease };
      return;
    case 'leases':
      if (isStrict) yield { right: 'read', lease: 'all' };
      return;
    case 'compact':
      if (isStrict) yield 'root';
      return;
    case 'grant':
      return;
  }
}

function* needs(range: KeyRange, ...rights: readonly Right[]): Generator<Need, void, undefined> {
  for (const right of rights) yield { right, range };
}

function writing(range: KeyRange, revealsValue: boolean): Generator<Need, void, undefined> {
  return revealsValue ? needs(range, 'read', 'write') : needs(range, 'write');
}

function single(key: Uint8Array): KeyRange {
  return { key, end: null };
}
