// JSON in which integers of 64 bits keep every digit. Node.js 20 gives a reviver no access to the source text.

const MARK = '\u0000integer ';
const QUOTED_MARK = JSON.stringify(MARK).slice(0, -1);
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Like `JSON.parse`, but an integer beyond 2^53 becomes a `bigint`. */
export function parseExact(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  const marked = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `${QUOTED_MARK}${token}"` : token,
  );
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value,
  );
}

/** JSON with sorted fields, so that equal structures have equal texts. Some parsers need `type` to come first. */
export function stringifyExact(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(stringifyExact).join()}]`;
  const isType = (field: string): boolean => field.startsWith('"type":');
  const fields = Object.entries(value).map(
    ([name, field]) => `${JSON.stringify(name)}:${stringifyExact(field)}`,
  );
  return `{${fields
    .sort()
    .sort((a, b) => Number(isType(b)) - Number(isType(a)))
    .join()}}`;
}
