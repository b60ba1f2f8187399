/** The label of every successful response. */
export const DONE = 'done';

/**
 * The label of a response: `DONE` for a success, otherwise the error code, or the HTTP status if there is no code.
 * `body` need only be the start of the body.
 */
export function labelOfResponse(status: number, body: string): string {
  if (status >= 200 && status < 300) return DONE;
  return /"code":"(\w+)"/.exec(body)?.[1] ?? String(status);
}

/**
 * The label of the first HTTP response in the text that a connection has received; null if the text has no response.
 */
export function labelOfFirstResponse(received: string): string | null {
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(received)?.[1];
  return status === undefined ? null : labelOfResponse(Number(status), received);
}
