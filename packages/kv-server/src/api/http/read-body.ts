import type { Context } from 'hono';

import { NO_MEMORY, type MemoryReservation, type RequestMemory } from '../../admission/request-memory.ts';
import { addPiece } from '../shared/add-piece.ts';
import { bodyOf, type NextPiece } from './body-source.ts';
import { HttpError } from './http-error.ts';

/** Of a body that does not tell its length, so much is expected at first. */
const FIRST_BYTES = 65_536;
const GROWTH = 4;
/** A body of this length does not wait behind long ones. */
const SHORT_BYTES = 16_384;

/** Makes the bytes that a body is to fill. */
export type Allocate = (length: number) => Uint8Array;

/** A body with its memory, which counts as taken until {@link free}. */
export interface Body {
  readonly bytes: Uint8Array;
  free(): void;
}

/**
 * Reads a body of at most `maxBytes`, if there is memory for it; nothing is read of one that is too long or finds none. Throws
 * {@link HttpError}.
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
    // A race with one promise for the whole body would keep every piece in memory until its end.
    const piece = await new Promise<Uint8Array | null>((resolve, reject) => {
      interrupt = reject;
      next().then(resolve, reject);
    });
    // One long body does not keep everybody waiting.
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

/** Puts every piece where it belongs. */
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

/** Takes a body that does not say how long it is, and memory as it grows. */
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
      // In large steps: else many would arrive side by side, only to be refused half-way.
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
