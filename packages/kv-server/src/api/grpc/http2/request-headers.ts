import type { Header } from './hpack.ts';

/**
 * A header name consists of visible ASCII characters other than upper-case letters and the colon (RFC 9113, section
 * 8.2.1).
 */
const NAME = /^[!-9;-@[-~]+$/;
const WRONG_VALUE = /^[ \t]|[\0\r\n]|[ \t]$/;
const LENGTH = /^\d{1,15}$/;
/** Connection-specific headers of HTTP/1.1, which HTTP/2 forbids (section 8.2.2). */
const OF_CONNECTION: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
/** A bit for each pseudo-header of a request (section 8.3.1). */
const [METHOD, SCHEME, PATH, AUTHORITY] = [1, 2, 4, 8];
const PSEUDO: ReadonlyMap<string, number> = new Map([
  [':method', METHOD],
  [':scheme', SCHEME],
  [':path', PATH],
  [':authority', AUTHORITY],
]);

/** What the connection needs to know about a well-formed request. */
export interface RequestHead {
  /** Null without `content-length`. */
  readonly contentLength: number | null;
}

/** Checks the headers that open a request (RFC 9113, section 8). Returns null if the request is malformed. */
export function checkRequest(headers: readonly Header[]): RequestHead | null {
  let [method, path] = ['', ''];
  let seen = 0;
  let isPastPseudo = false;
  let contentLength: number | null = null;
  for (const header of headers) {
    const { name, value } = header;
    const bit = PSEUDO.get(name);
    if (bit === undefined) {
      if (!isField(header)) return null;
      isPastPseudo = true;
      if (name !== 'content-length') continue;
      if (!LENGTH.test(value) || (contentLength ?? Number(value)) !== Number(value)) return null;
      contentLength = Number(value);
      continue;
    }
    if (isPastPseudo || (seen & bit) !== 0 || WRONG_VALUE.test(value)) return null;
    // Clients of gRPC that connect to a Unix socket may have no authority to name.
    if (value === '' && bit !== AUTHORITY) return null;
    seen |= bit;
    if (bit === METHOD) method = value;
    if (bit === PATH) path = value;
  }
  return hasTarget(method, path, seen) ? { contentLength } : null;
}

/** Whether trailers are well-formed: they have no pseudo-headers (section 8.1). */
export function areTrailers(headers: readonly Header[]): boolean {
  return headers.every(isField);
}

function isField({ name, value }: Header): boolean {
  if (!NAME.test(name) || WRONG_VALUE.test(value) || OF_CONNECTION.has(name)) return false;
  return name !== 'te' || value.toLowerCase() === 'trailers';
}

function hasTarget(method: string, path: string, seen: number): boolean {
  // Section 8.5.
  if (method === 'CONNECT') return seen === (METHOD | AUTHORITY);
  if ((seen | AUTHORITY) !== (METHOD | SCHEME | PATH | AUTHORITY)) return false;
  return path.startsWith('/') || (path === '*' && method === 'OPTIONS');
}
