// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { createHash } from 'node:crypto';

import { jsonChecksumInPieces } from '../machine/json-checksum.ts';
import type { ResultsChecksum } from '../machine/results-checksum.ts';
import type { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import type { CapturedDigest } from './types.ts';

/** A longer digest is hashed, so that messages between members stay small. */
const MAX_CHARACTERS = 64;

/** Matches the version of a default digest that covers results. */
const WITH_RESULTS = /^(level \d+), results since \d+$/;

export interface MachineFacts {
  readonly isJson: boolean;
  /** The running checksum of the results; null while results are not compared. */
  readonly results: Pick<ResultsChecksum, 'since' | 'value'> | null;
  readonly hold: StateHold;
}

/**
 * Computes the digest of a user's state machine. If the machine has a `digest()`, that is used. Otherwise the digest is
 * the checksum of the machine's results. For a JSON machine, it also includes a checksum of the snapshot's value. The
 * bytes of a snapshot are never used, since equal states may have different bytes. Throws if `digest()` throws or
 * returns an unsupported type.
 */
export function digestOfMachine(
  machine: AnyStateMachine,
  { isJson, results, hold }: MachineFacts,
): CapturedDigest {
  const level = `level ${machine.level ?? 1}`;
  if (machine.digest !== undefined) return { version: `${level}, own`, value: textOf(machine.digest()) };
  const version = `${level}, ${results === null ? 'no results' : `results since ${results.since}`}`;
  const ofResults = `results ${results?.value ?? 'none'}`;
  if (!isJson) return { version, value: ofResults };
  const work = withState(ofResults, machine.snapshot());
  const first = work.next();
  return { version, value: first.done === true ? first.value : hold.during(work) };
}

/**
 * Whether members that are otherwise comparable started their result checksums at different indexes. This happens
 * because a member restarts its checksum when it restores a snapshot that an earlier release wrote.
 */
export function resultsBeginApart(versions: readonly string[]): boolean {
  const levels = [...new Set(versions)].flatMap((version) => WITH_RESULTS.exec(version)?.[1] ?? []);
  return new Set(levels).size < levels.length;
}

function* withState(ofResults: string, state: unknown): Generator<void, string, undefined> {
  return `${ofResults}, state ${(yield* jsonChecksumInPieces(state)) >>> 0}`;
}

function textOf(digest: unknown): string {
  if (typeof digest === 'number') return String(digest);
  if (typeof digest === 'string') return digest.length > MAX_CHARACTERS ? hashOf(digest) : digest;
  if (digest instanceof Uint8Array)
    return 2 * digest.length > MAX_CHARACTERS ? hashOf(digest) : Buffer.from(digest).toString('hex');
  // An unhandled rejection of an `async digest()` would end the process.
  if (digest instanceof Promise) digest.catch(() => undefined);
  const type = digest instanceof Promise ? 'a promise' : digest === null ? 'null' : typeof digest;
  throw new TypeError(`digest() must return a string, a number or a Uint8Array, and returned ${type}`);
}

export function hashOf(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex').slice(0, 32);
}
