/** Matches any JSON with a number that a double may not hold: one of over 15 digits, or with a large exponent. */
const SUSPECT = /[\d.]{16}|\d[eE][+-]?\d{3}/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** Many languages print a double with this many digits, where JavaScript prints as few as possible. */
const DOUBLE_DIGITS = 17;

/** Whether a JSON number keeps its value when it is parsed and written again. */
export function isExactNumber(text: string): boolean {
  const number = Number(text);
  return Number.isFinite(number) && digitsOf(String(number)) === digitsOf(text);
}

/** The first number in valid JSON that `JSON.parse` would round; undefined if there is none. */
export function findRoundedNumber(json: string): string | undefined {
  if (!SUSPECT.test(json)) return undefined;
  for (const [token] of json.matchAll(STRING_OR_NUMBER)) if (isRounded(token)) return token;
  return undefined;
}

/** Replaces each number in valid JSON that `JSON.parse` would round by `null`. */
export function withoutRoundedNumbers(json: string): string {
  return json.replaceAll(STRING_OR_NUMBER, (token) => (isRounded(token) ? 'null' : token));
}

function isRounded(token: string): boolean {
  return !token.startsWith('"') && !isExactNumber(token) && !isPrintedFraction(token);
}

/** Whether `text` is the long form of a double, such as 0.10000000000000001 for 0.1. */
function isPrintedFraction(text: string): boolean {
  const number = Number(text);
  return !Number.isInteger(number) && digitsOf(number.toPrecision(DOUBLE_DIGITS)) === digitsOf(text);
}

/** The significant digits of a decimal number. */
function digitsOf(text: string): string {
  const digits = text.replace(/[eE].*|[.-]/g, '').replace(/^0+/, '');
  // A pattern for the trailing zeros would take quadratic time.
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return digits.slice(0, end);
}
