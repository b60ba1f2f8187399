/**
 * Formats a number with commas as thousands separators. It avoids `Intl`, which takes a browser longer to load than all
 * the rest of the page.
 */
export function count(number: number): string {
  const [whole = '', rest] = String(Number(number.toFixed(3))).split('.');
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, ',');
  return rest === undefined ? grouped : `${grouped}.${rest}`;
}

export function plural(number: number, one: string, many = `${one}s`): string {
  return `${count(number)} ${number === 1 ? one : many}`;
}

/** A length of time given in nanoseconds, with three significant digits and the unit that suits it. */
export function duration(nanoseconds: number): string {
  const size = Math.abs(nanoseconds);
  if (size < 1e3) return `${Math.round(nanoseconds)} ns`;
  if (size < 1e6) return `${digits(nanoseconds / 1e3)} µs`;
  if (size < 1e9) return `${digits(nanoseconds / 1e6)} ms`;
  if (size < 120e9) return `${digits(nanoseconds / 1e9)} s`;
  return `${Math.floor(nanoseconds / 60e9)} min ${Math.round((nanoseconds % 60e9) / 1e9)} s`;
}

/**
 * Formats a time as seconds since the start. `step` is the resolution that the digits must show. Both arguments are in
 * nanoseconds.
 */
export function moment(nanoseconds: number, step = 1e6): string {
  const places = Math.min(9, Math.max(0, Math.ceil(9 - Math.log10(Math.max(1, step)) - 1e-9)));
  return `${(nanoseconds / 1e9).toFixed(places)} s`;
}

/** Three significant digits. */
export function digits(number: number): string {
  const size = Math.abs(number);
  return size >= 100 || size === 0 ? number.toFixed(0) : size >= 10 ? number.toFixed(1) : number.toFixed(2);
}

// eslint-disable-next-line no-control-regex -- control characters are what it looks for
const unseen = /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** Replaces invisible characters, and those that change the reading direction, with escapes. */
export function visible(text: string): string {
  return text.replace(unseen, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function clip(text: string, length = 96): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

/** Formats a key, without quotes unless it would be ambiguous. */
export function key(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : clip(visible(JSON.stringify(text)));
}
