/** The largest HTTP response that the client reads. */
export const MAX_JSON_BYTES = 1_048_576;

/** Returns undefined if `text` is not valid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
