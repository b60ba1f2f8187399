/** The label of every successful response. */
export const DONE = 'done';

/** The label of a response: `DONE`, the error code, or else the status. The start of the body is enough. */
export function labelOfResponse(status: number, body: string): string {
  if (status >= 200 && status < 300) return DONE;
  return /"code":"(\w+)"/.exec(body)?.[1] ?? String(status);
}

/** The same for the first of the answers that came over a connection; null if there is none. */
export function labelOfFirstResponse(received: string): string | null {
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(received)?.[1];
  return status === undefined ? null : labelOfResponse(Number(status), received);
}
