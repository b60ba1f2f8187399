// JSON in which integers of 64 bits keep every digit.

/** Like `JSON.parse`, but an integer beyond 2^53 becomes a `bigint`. */
export function parseExact(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, { source = '' }: { source?: string } = {}) =>
    !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value,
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
