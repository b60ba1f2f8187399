/** A key with one character for each byte, as `atob` returns it. Such strings compare as the store's keys do. */
export type ByteString = string;

export function toByteString(text: string): ByteString {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** Null if the bytes are not UTF-8. */
export function fromByteString(bytes: ByteString): string | null {
  try {
    return decodeURIComponent(percentEncoded(bytes));
  } catch {
    return null;
  }
}

export function percentEncoded(bytes: ByteString): string {
  return bytes.replace(/[^\w/.-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
