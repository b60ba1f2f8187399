// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { createHash } from 'node:crypto';

import { RecordWriter } from './snapshot-records.ts';
import { sortInPieces } from '../keys/sort-in-pieces.ts';
import { writeState, type Captured } from './write-snapshot.ts';

/** How many bytes are hashed at a time. */
const HASHED_BYTES = 65_536;
const PIECE = 8_192;

/**
 * Computes the SHA-256 of a state, in hexadecimal, with its keys and sessions in sorted order. Yields after each piece
 * of work.
 */
export function* hashState(captured: Captured): Generator<void, string, undefined> {
  const { records } = captured;
  const locations: number[] = [];
  for (const location of records.locations()) if (locations.push(location) % PIECE === 0) yield;
  const sorted = yield* sortInPieces(Float64Array.from(locations), (a, b) => records.compare(a, b));
  const sessions = [...captured.sessions].sort((a, b) => a.id - b.id);
  const hash = createHash('sha256');
  const writer = new RecordWriter(HASHED_BYTES);
  for (const chunk of writeState(writer, { ...captured, sessions }, sorted)) {
    hash.update(chunk);
    yield;
  }
  return hash.update(writer.take()).digest('hex');
}

/** Runs the generator of {@link hashState} to completion without pausing. */
export function finishHash(work: Generator<void, string, undefined>): string {
  let step = work.next();
  while (step.done !== true) step = work.next();
  return step.value;
}
