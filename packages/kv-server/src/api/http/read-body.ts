import type { Context } from 'hono';

import { NO_MEMORY, type MemoryReservation, type RequestMemory } from '../../admission/request-memory.ts';
import { addPiece } from '../shared/add-piece.ts';
import { bodyOf, type NextPiece } from './body-source.ts';
import { HttpError } from './http-error.ts';

/** The initial reservation for a body without `Content-Length`. */
const FIRST_BYTES = 65_536;
const GROWTH = 4;
/** A body up to this length bypasses the throttle, so that it does not wait behind large bodies. */
const SHORT_BYTES = 16_384;

/** Allocates the buffer that a body is read into. */
export type Allocate = (length: number) => Uint8Array;

/** A body whose memory stays reserved until {@link free}. */
export interface Body {
  readonly bytes: Uint8Array;
  free(): void;
}

/**
 * Reads a body of at most `maxBytes`, reserving its memory first. Nothing is read if the declared length is
 * too large or no memory is available. Throws {@link HttpError}.
 */
export async function readBody(
  context: Context,
  maxBytes: number,
  memory: RequestMemory,
  allocate: Allocate = (length) => Buffer.allocUnsafeSlow(length),
): Promise<Body> {
  const declared = context.req.header('content-length');
  const length = declared === undefined ? null : Number(declared);
  if (length !== null && length > maxBytes) throw tooLarge(maxBytes);
  let revoked: HttpError | null = null;
  let interrupt: (error: HttpError) => void = () => undefined;
  const reservation = memory.receive(length ?? Math.min(FIRST_BYTES, maxBytes), () =>
    interrupt((revoked = noMemory('the body arrived too slowly while other requests waited for memory'))),
  );
  if (reservation === null) throw noMemory(NO_MEMORY);
  const next = bodyOf(context);
  const pieces = async (): Promise<Uint8Array | null> => {
    if (revoked !== null) throw revoked;
    // `Promise.race` against one promise for the whole body would retain every chunk until the body ends.
    const piece = await new Promise<Uint8Array | null>((resolve, reject) => {
      interrupt = reject;
      next().then(resolve, reject);
    });
    // Throttle large bodies, so that one upload does not delay all other requests.
    if (piece !== null && (length ?? Infinity) > SHORT_BYTES) await memory.throttle(piece.length);
    return piece;
  };
  try {
    const bytes =
      length === null
        ? await readToEnd(pieces, allocate, maxBytes, reservation)
        : await readLength(pieces, allocate(length));
    reservation.arrived();
    return { bytes, free: () => reservation.free() };
  } catch (error) {
    reservation.free();
    throw error instanceof HttpError ? error : new HttpError('invalid_request', 'the body is incomplete');
  }
}

/** Reads a body of known length into `bytes`. */
async function readLength(next: NextPiece, bytes: Uint8Array): Promise<Uint8Array> {
  let at = 0;
  for (let piece = await next(); piece !== null; piece = await next()) {
    if (at + piece.length > bytes.length)
      throw new HttpError('invalid_request', 'the body is longer than its Content-Length');
    bytes.set(piece, at);
    at += piece.length;
  }
  if (at < bytes.length) throw new HttpError('invalid_request', 'the body is incomplete');
  return bytes;
}

/** Reads a body of unknown length, and grows its reservation as it arrives. */
async function readToEnd(
  next: NextPiece,
  allocate: Allocate,
  maxBytes: number,
  reservation: MemoryReservation,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  let granted = Math.min(FIRST_BYTES, maxBytes);
  for (let piece = await next(); piece !== null; piece = await next()) {
    length += piece.length;
    if (length > maxBytes) throw tooLarge(maxBytes);
    if (length > granted) {
      // Grow the reservation in large steps. Otherwise many bodies would be admitted together, only to be refused
      // halfway.
      const wanted = Math.min(maxBytes, length * GROWTH);
      if (!reservation.grow(wanted - granted)) throw noMemory(NO_MEMORY);
      granted = wanted;
    }
    addPiece(pieces, piece);
  }
  const bytes = allocate(length);
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}

function noMemory(message: string): HttpError {
  return new HttpError('busy', message, { headers: { connection: 'close' } });
}

function tooLarge(maxBytes: number): HttpError {
  const headers = { connection: 'close' };
  return new HttpError('frame_too_large', `the body is larger than ${maxBytes} bytes`, { headers });
}

/** The media type of a body, in lower case and without parameters. */
export function mediaType(request: Request): string {
  return (request.headers.get('content-type') ?? '').split(';')[0]?.trim().toLowerCase() ?? '';
}
