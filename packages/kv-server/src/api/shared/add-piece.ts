const JOINED_BYTES = 1_024;

/**
 * Appends a received chunk. Small chunks are merged, because each chunk has about 100 bytes of overhead that no limit
 * accounts for.
 */
export function addPiece(pieces: Uint8Array[], piece: Uint8Array): void {
  const last = pieces.at(-1);
  if (last === undefined || last.length + piece.length > JOINED_BYTES) return void pieces.push(piece);
  const joined = new Uint8Array(last.length + piece.length);
  joined.set(last);
  joined.set(piece, last.length);
  pieces[pieces.length - 1] = joined;
}
