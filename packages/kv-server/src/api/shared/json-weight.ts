/** The memory of a parsed value, together with the objects that a request derives from it and its share of the answer. */
const VALUE_BYTES = 384;
/** This many values are part of the fixed cost of a request. */
const FEW_VALUES = 64;
const [QUOTE, BACKSLASH, COMMA, BRACKET, BRACE] = [0x22, 0x5c, 0x2c, 0x5b, 0x7b];

/**
 * Estimates the memory that JSON takes once it is parsed, besides its strings. A transaction of many short actions takes
 * fifty times its length. Returns 0 for JSON with few values. Parsing stops after `maxValues`.
 */
export function parsedBytesOf(json: Uint8Array, maxValues: number): number {
  let values = 0;
  let isInString = false;
  for (let at = 0; at < json.length && values < maxValues; at++) {
    const byte = json[at];
    if (byte === QUOTE) isInString = !isInString;
    else if (byte === BACKSLASH) at++;
    else if (!isInString && (byte === COMMA || byte === BRACKET || byte === BRACE)) values++;
  }
  return values <= FEW_VALUES ? 0 : values * VALUE_BYTES;
}
