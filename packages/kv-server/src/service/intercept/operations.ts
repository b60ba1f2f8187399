/*
 * Turns the parts of a command into the operations that interceptors see. An operation is frozen, and hands out only
 * copies of the bytes that will be proposed, so every interceptor sees exactly what will be carried out.
 */
import type { KeyRange } from '@seaworthy/client/wire';

import type { CommandPart } from '../../machine/access/command-parts.ts';
import { keysOf, type Lease, type Leases } from '../../machine/leases/leases.ts';
import type { ServerCall, ServerOperation } from './interceptor.ts';

/** The fields of a call that grow with its request. */
export type Operations = Pick<ServerCall, 'keys' | 'operations'>;

/** The memory of an operation with its range and the views of its bytes, besides the text of its keys. */
const OPERATION_BYTES = 448;
/** A byte of a key can become a character of two bytes. The key of a lease is also copied. */
const BYTES_PER_KEY_BYTE = 3;

/** Keeps a byte order mark, which is part of the key. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

class Operation {
  readonly name: ServerOperation['name'];
  readonly #range: KeyRange | undefined;
  readonly #value: Uint8Array | undefined;

  constructor({ name, range, value, by, ttlMs, lease = 0, revision }: Omit<CommandPart, 'rights'>) {
    this.name = name;
    this.#range = range;
    this.#value = value;
    if (range !== undefined) Object.assign(this, { key: decoder.decode(range.key) });
    if (range !== undefined && range.end !== null) Object.assign(this, { end: decoder.decode(range.end) });
    if (by !== undefined) Object.assign(this, { by });
    if (ttlMs !== undefined) Object.assign(this, { ttlMs });
    if (lease !== 0) Object.assign(this, { lease });
    if (revision !== undefined) Object.assign(this, { revision });
    Object.freeze(this);
  }

  get keyBytes(): Uint8Array | undefined {
    return copyOf(this.#range?.key);
  }

  get endBytes(): Uint8Array | undefined {
    return copyOf(this.#range?.end ?? undefined);
  }

  get value(): Uint8Array | undefined {
    return copyOf(this.#value);
  }
}

/**
 * Lists the operations of a command. What a part reads or deletes besides its main effect becomes an ordinary `get` or
 * `delete`, so that a rule about those operations cannot be bypassed.
 */
export function operationsOf(parts: readonly CommandPart[], leases: Leases): Operations {
  const operations: ServerOperation[] = [];
  const keys: string[] = [];
  const add = (part: Omit<CommandPart, 'rights'>, isNewKey: boolean): void => {
    const operation = new Operation(part) as ServerOperation;
    operations.push(operation);
    if (isNewKey && operation.key !== undefined) keys.push(operation.key);
  };
  for (const part of parts) {
    add(part, true);
    if (part.range !== undefined && revealsValue(part)) add({ name: 'get', range: part.range }, false);
  }
  for (const [name, lease] of usedLeases(parts, leases))
    for (const key of keysOf(lease)) add({ name, range: { key, end: null } }, true);
  return { keys: Object.freeze(keys), operations: Object.freeze(operations) };
}

/** Estimates the memory of {@link operationsOf} without building the operations. */
export function bytesOfOperations(parts: readonly CommandPart[], leases: Leases): number {
  const bytesOf = (keyBytes: number): number => OPERATION_BYTES + BYTES_PER_KEY_BYTE * keyBytes;
  let bytes = 0;
  for (const part of parts) {
    const { key, end } = part.range ?? {};
    bytes += (revealsValue(part) ? 2 : 1) * bytesOf((key?.length ?? 0) + (end?.length ?? 0));
  }
  for (const [, { keys }] of usedLeases(parts, leases)) for (const key of keys) bytes += bytesOf(key.length);
  return bytes;
}

/** Whether `current` has an operation on a key that `shown` lacks. */
export function hasUnseenKey(shown: Operations, current: Operations): boolean {
  // The text of a key is ambiguous unless it is UTF-8.
  const idOf = ({ name, keyBytes }: ServerOperation): string =>
    `${name} ${Buffer.from(keyBytes ?? []).toString('latin1')}`;
  const seen = new Set(shown.operations.map(idOf));
  return current.operations.some((operation) => !seen.has(idOf(operation)));
}

/** Whether a part lists or deletes the keys of a lease. */
export function usesLeasedKeys(part: CommandPart): part is CommandPart & { onLeasedKeys: 'get' | 'delete' } {
  return part.onLeasedKeys === 'get' || part.onLeasedKeys === 'delete';
}

/** The existing leases whose keys the parts list or delete, without repetitions. */
export function usedLeases(parts: readonly CommandPart[], leases: Leases): ['get' | 'delete', Lease][] {
  const used = new Map<string, ['get' | 'delete', Lease]>();
  for (const { onLeasedKeys, lease: id = 0 } of parts.filter(usesLeasedKeys)) {
    const lease = leases.get(id);
    if (lease !== undefined) used.set(`${onLeasedKeys} ${id}`, [onLeasedKeys, lease]);
  }
  return [...used.values()];
}

function revealsValue({ rights }: CommandPart): boolean {
  return rights.includes('read') && rights.includes('write');
}

function copyOf(bytes: Uint8Array | undefined): Uint8Array | undefined {
  return bytes === undefined ? undefined : new Uint8Array(bytes);
}
