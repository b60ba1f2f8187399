import { redactUrl } from '@seaworthy/core/internal';

import { messageOf, ReplicaError } from '../errors.ts';
import type { MachineKind } from './format.ts';
import { MAX_UINT32 } from './limits.ts';
import { whyNotJson } from './strict-json.ts';
import type { AnyStateMachine } from './types.ts';

/**
 * Checks a state machine in its initial state, and infers from its snapshot whether it is JSON or binary. Throws
 * `invalid_state_machine`.
 */
export function checkMachine(given: unknown): MachineKind {
  if (typeof given !== 'object' || given === null || isPromise(given))
    throw invalidMachine(
      `stateMachine must be an object with apply(), snapshot() and restore(), or a synchronous function that returns one; got ${describe(given)}`,
    );
  const members = given as Record<string, unknown>;
  for (const name of ['apply', 'snapshot', 'restore'])
    if (typeof members[name] !== 'function')
      throw invalidMachine(`the state machine has no ${name}(); it needs apply(), snapshot() and restore()`);
  for (const name of ['validate', 'digest'])
    if (members[name] !== undefined && typeof members[name] !== 'function')
      throw invalidMachine(`${name} of the state machine must be a method; got ${describe(members[name])}`);
  for (const name of ['apply', 'snapshot', 'validate', 'digest'])
    if (isAsync(members[name])) throw notSynchronous(name);
  const { level = 1 } = members;
  if (!isUint32(level))
    throw invalidMachine(
      `level of the state machine must be a whole number from 1; got ${describe(level)}. The replica uses this property for upgrades. If your property is part of the state, rename it`,
    );

  const snapshot = snapshotOf(given as AnyStateMachine);
  if (isBytes(snapshot)) return 'binary';
  if (typeof snapshot === 'string')
    throw invalidMachine(
      'snapshot() returned a string. If apply() takes a batch of entries, return bytes: Buffer.from(text). If it takes one JSON command, return the state itself without JSON.stringify, or { text }',
    );
  if (snapshot instanceof ArrayBuffer || ArrayBuffer.isView(snapshot))
    throw invalidMachine('snapshot() returned an ArrayBuffer or another view of one; return a Uint8Array');
  if (Object.prototype.toString.call(snapshot) === '[object Generator]')
    throw invalidMachine(
      'snapshot() is a generator. For bytes in parts, make it `async *snapshot()`; for JSON, return an array',
    );
  checkJsonSnapshot(snapshot);
  if (isAsync(members['restore']))
    throw invalidMachine(
      'restore() is async, but snapshot() returns JSON. If restore() reads chunks, return bytes from snapshot(); if it takes the JSON value, make it synchronous',
    );
  return 'json';
}

/** Calls `snapshot()`, which must neither throw nor return a promise. */
export function snapshotOf(machine: AnyStateMachine): unknown {
  let snapshot: unknown;
  try {
    snapshot = machine.snapshot();
  } catch (cause) {
    throw invalidMachine(`snapshot() threw: ${messageOf(cause)}`, cause);
  }
  expectSynchronous('snapshot', snapshot);
  return snapshot;
}

function checkJsonSnapshot(snapshot: unknown): void {
  const why = whyNotJson(snapshot, 'snapshot()');
  if (why !== null) throw cannotBeStored(why);
}

export function cannotBeStored(why: string): ReplicaError {
  return invalidMachine(`the state cannot be stored: ${why}`);
}

/** Throws if a method of the state machine returned a promise. */
export function expectSynchronous(method: string, returned: unknown): void {
  if (!isPromise(returned)) return;
  ignoreRejection(returned);
  throw notSynchronous(method);
}

/**
 * Prevents an unhandled rejection, which would end the process, for a promise whose failure is reported in another way.
 */
export function ignoreRejection(promise: PromiseLike<unknown>): void {
  promise.then(undefined, () => undefined);
}

export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === 'function';
}

/** Whether `value` is a `Uint8Array` or an async iterable. An async iterable is assumed to yield bytes. */
export function isBytes(value: unknown): value is Uint8Array | AsyncIterable<Uint8Array> {
  return (
    value instanceof Uint8Array ||
    (typeof value === 'object' && value !== null && Symbol.asyncIterator in value)
  );
}

/** Whether `value` is a positive integer that fits into 32 bits. */
export function isUint32(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= MAX_UINT32;
}

/** Describes an invalid value in a few words, for an error message. */
export function describe(value: unknown): string {
  if (typeof value === 'string') return `the string ${JSON.stringify(redactUrl(value).slice(0, 40))}`;
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  if (isPromise(value)) return 'a promise';
  return Array.isArray(value) ? `an array of ${value.length}` : 'an object';
}

export function invalidMachine(message: string, cause?: unknown): ReplicaError {
  return new ReplicaError('invalid_state_machine', message, { cause });
}

export function restoreFailed(cause: unknown): ReplicaError {
  return invalidMachine(
    `restore() threw: ${messageOf(cause)}. It must accept what snapshot() returns in this release and returned in earlier ones`,
    cause,
  );
}

function isAsync(method: unknown): boolean {
  return Object.prototype.toString.call(method) === '[object AsyncFunction]';
}

function notSynchronous(method: string): ReplicaError {
  return invalidMachine(
    `${method}() of the state machine returns a promise, but must be synchronous. Do asynchronous work before propose(), and put its result into the command`,
  );
}
