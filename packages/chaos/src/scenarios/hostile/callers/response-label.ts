/** What was done is told as this, whatever it was. */
export const DONE = 'done';

/** The code of an error, or its status where it has none; the start of the body will do. */
export function labelOfResponse(status: number, body: string): string {
  if (status >= 200 && status < 300) return DONE;
  return /"code":"(\w+)"/.exec(body)?.[1] ?? String(status);
}

/** The same for the first of the answers that came over a connection; null if there is none. */
export function labelOfFirstResponse(received: string): string | null {
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(received)?.[1];
  return status === undefined ? null : labelOfResponse(Number(status), received);
}
