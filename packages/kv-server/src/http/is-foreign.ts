import type { IncomingMessage } from 'node:http';

/** A browser names the page that connects; programs do not. Any page could otherwise reach a server on loopback. */
export function isForeign({ headers: { origin, host } }: IncomingMessage): boolean {
  if (origin === undefined) return false;
  return !URL.canParse(origin) || new URL(origin).host !== host;
}

const OF_FORMS = /^\s*(?:$|text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)/i;
/** Programs of the first release may rely on these from anywhere. */
const OPEN_PATHS = /^\/v1\/(?:kv|sessions)(?:[/?]|$)/;

/** Whether it is a change that a browser sends for any page, without asking the server or its proxy first. */
export function isForged(request: IncomingMessage): boolean {
  const { method, headers, url = '' } = request;
  if (method !== 'POST' || headers['sec-fetch-site'] === 'same-origin' || !isForeign(request)) return false;
  return OF_FORMS.test(headers['content-type'] ?? '') && !OPEN_PATHS.test(url);
}
