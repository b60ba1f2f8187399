/** The checksum of nothing. */
export const EMPTY_CHECKSUM = 0x811c9dc5;

const PRIME = 0x01000193;

/** Continues a 32-bit FNV-1a checksum over bytes, or over the UTF-16 code units of a text, and then over their number. */
export function checksumOf(data: string | Uint8Array, before = EMPTY_CHECKSUM): number {
  let sum = before;
  if (typeof data === 'string')
    for (let at = 0; at < data.length; at++) sum = Math.imul(sum ^ data.charCodeAt(at), PRIME);
  else for (let at = 0; at < data.length; at++) sum = Math.imul(sum ^ (data[at] as number), PRIME);
  return Math.imul(sum ^ data.length, PRIME) >>> 0;
}
