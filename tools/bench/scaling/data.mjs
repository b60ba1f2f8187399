import { randomInt } from 'node:crypto';

export const PREFIX = 'key-';
export const VALUE = 'v'.repeat(16);
export const PASSWORD = 'benchmark-password';
/** A lease duration that is longer than any benchmark run. */
export const TTL_MS = 3_600_000;

export function keyAt(position) {
  return PREFIX + String(position).padStart(9, '0');
}

/** Returns a random key that exists. It has an even position, because only keys at odd positions are ever deleted. */
export function randomKey({ sizes }) {
  return keyAt(2 * randomInt(sizes.keys >> 1));
}

export function middleKey({ sizes }) {
  return keyAt(sizes.keys >> 1);
}

let created = 0;

/** Returns a new key that sorts somewhere among the existing keys, and is not a prefix of any other key. */
export function newKey(server) {
  return `${randomKey(server)}-${created++}-`;
}

export function times(length, make) {
  return Array.from({ length }, (_, position) => make(position));
}
