/*
 * Describes a command to interceptors. The description is decoded from the exact bytes that will be proposed. It is
 * frozen, and hands out only copies of those bytes, so every interceptor sees exactly what will be carried out.
 */
import {
  decodeTransaction,
  decodeWatch,
  NATIVE_SHAPE,
  WIDE_SHAPE,
  type Action,
  type KeyRange,
  type Limits,
  type Request,
  type Transaction,
} from '@seaworthy/client/wire';

import type { ServerOperation } from './interceptor.ts';

type Numbers = Pick<ServerOperation, 'by' | 'lease' | 'ttlMs' | 'revision'>;

/** Keeps a byte order mark, which is part of the key. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

class Operation {
  readonly name: ServerOperation['name'];
  readonly #range: KeyRange | null;
  readonly #value: Uint8Array | null;

  constructor(
    name: ServerOperation['name'],
    range: KeyRange | null,
    value: Uint8Array | null,
    numbers: Numbers,
  ) {
    this.name = name;
    this.#range = range;
    this.#value = value;
    if (range !== null) Object.assign(this, { key: decoder.decode(range.key) });
    if (range !== null && range.end !== null) Object.assign(this, { end: decoder.decode(range.end) });
    Object.freeze(Object.assign(this, numbers));
  }

  get keyBytes(): Uint8Array | undefined {
    return copyOf(this.#range?.key ?? null);
  }

  get endBytes(): Uint8Array | undefined {
    return copyOf(this.#range?.end ?? null);
  }

  get value(): Uint8Array | undefined {
    return copyOf(this.#value);
  }
}

/** An operation on a range. */
export function onRange(name: ServerOperation['name'], range: KeyRange): ServerOperation {
  return new Operation(name, range, null, {}) as ServerOperation;
}

/**
 * The operations of a request. The list is empty if the request only manages a session, asks for the revision, or is a
 * heartbeat. Throws a `WireError` if the request's body is invalid.
 */
export function operationsOf(request: Request, limits: Limits, isWide: boolean): ServerOperation[] {
  switch (request.op) {
    case 'open-session':
    case 'close-session':
      return [];
    case 'get':
    case 'delete':
      return [onKey(request.op, request.key)];
    case 'put':
    case 'append':
      return [onKey(request.op, request.key, request.value)];
    case 'cas':
      return [onKey('compare', request.key), onKey('put', request.key, request.value)];
    case 'txn':
    case 'query':
      return operationsIn(decodeTransaction(request.body, limits, isWide ? WIDE_SHAPE : NATIVE_SHAPE));
    case 'watch': {
      const { range, only, since, previous, stays = false } = decodeWatch(request.body, limits);
      // Hide heartbeats from the interceptors. While the client library watches, it sends this poll twice a second, and
      // repeats it immediately after a refusal.
      const isOfKeyZero = range.end === null && range.key.length === 1 && range.key[0] === 0;
      const isHeartbeat = isOfKeyZero && only === 'deletes' && since === 0 && !previous && !stays;
      return isHeartbeat ? [] : [onRange('watch', range)];
    }
  }
}

function operationsIn(transaction: Transaction): ServerOperation[] {
  return [
    ...transaction.if.map(({ range }) => onRange('compare', range)),
    ...[...transaction.then, ...transaction.else].flatMap(describe),
  ];
}

function describe(action: Action): ServerOperation | ServerOperation[] {
  switch (action.do) {
    case 'choose':
      return operationsIn(action);
    case 'get':
    case 'delete':
      return onRange(action.do, action.range);
    case 'put':
      return action.keeps?.value === true
        ? onKey('touch', action.key, null, leaseOf(action))
        : onKey('put', action.key, action.value, leaseOf(action));
    case 'append':
      return onKey('append', action.key, action.value);
    case 'add':
      return onKey('increment', action.key, null, { by: action.amount });
    case 'grant':
      return withoutKey('grant', { ttlMs: action.ttlMs, ...leaseOf(action) });
    case 'renew':
    case 'revoke':
    case 'lease':
      return withoutKey(action.do, leaseOf(action));
    case 'leases':
      return withoutKey('leases', {});
    case 'compact':
      return withoutKey('compact', { revision: action.revision });
  }
}

function onKey(
  name: ServerOperation['name'],
  key: Uint8Array,
  value: Uint8Array | null = null,
  numbers: Numbers = {},
): ServerOperation {
  return new Operation(name, { key, end: null }, value, numbers) as ServerOperation;
}

function withoutKey(name: ServerOperation['name'], numbers: Numbers): ServerOperation {
  return new Operation(name, null, null, numbers) as ServerOperation;
}

function leaseOf({ lease }: { readonly lease: number }): Numbers {
  return lease === 0 ? {} : { lease };
}

function copyOf(bytes: Uint8Array | null): Uint8Array | undefined {
  return bytes === null ? undefined : new Uint8Array(bytes);
}
