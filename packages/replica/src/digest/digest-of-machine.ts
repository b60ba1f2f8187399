// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { createHash } from 'node:crypto';

import type { AnyStateMachine } from '../machine/types.ts';
import type { CapturedDigest } from './types.ts';

/** A longer digest is hashed, so that messages between members stay small. */
const MAX_CHARACTERS = 64;

export interface MachineFacts {
  readonly isJson: boolean;
  /** The running checksum of all results so far. */
  readonly checksum: string | number;
}

/**
 * The digest of a user's state machine: its own `digest()`; without one, the checksum of its results, and for a JSON
 * machine also a hash of its snapshot. Throws if `digest()` does, or if it returns another type than it may.
 */
export function digestOfMachine(
  machine: AnyStateMachine,
  { isJson, checksum }: MachineFacts,
): CapturedDigest {
  const level = `level ${machine.level ?? 1}`;
  if (machine.digest !== undefined) return { version: `${level}, own`, value: textOf(machine.digest()) };
  const state = isJson ? `, state ${hash(sortedJson(machine.snapshot()))}` : '';
  return { version: level, value: `results ${checksum}${state}` };
}

function textOf(digest: unknown): string {
  if (typeof digest === 'number') return String(digest);
  if (typeof digest === 'string') return digest.length > MAX_CHARACTERS ? hash(digest) : digest;
  if (digest instanceof Uint8Array)
    return 2 * digest.length > MAX_CHARACTERS ? hash(digest) : Buffer.from(digest).toString('hex');
  // An unhandled rejection of an `async digest()` would end the process.
  if (digest instanceof Promise) digest.catch(() => undefined);
  const type = digest instanceof Promise ? 'a promise' : digest === null ? 'null' : typeof digest;
  throw new TypeError(`digest() must return a string, a number or a Uint8Array, and returned ${type}`);
}

function hash(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex').slice(0, 32);
}

/** JSON in which the order of an object's keys does not depend on the order in which they were added. */
function sortedJson(value: unknown): string {
  const text = JSON.stringify(value, (_key, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part,
  ) as string | undefined;
  return text ?? '';
}
