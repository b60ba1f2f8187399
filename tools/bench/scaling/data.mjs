import { randomInt } from 'node:crypto';

export const PREFIX = 'key-';
export const VALUE = 'v'.repeat(16);
export const PASSWORD = 'benchmark-password';
/** Longer than any run. */
export const TTL_MS = 3_600_000;

export function keyAt(position) {
  return PREFIX + String(position).padStart(9, '0');
}

/** A key that exists: only those at odd positions are ever deleted. */
export function randomKey({ sizes }) {
  return keyAt(2 * randomInt(sizes.keys >> 1));
}

export function middleKey({ sizes }) {
  return keyAt(sizes.keys >> 1);
}

let created = 0;

/** A key that never existed, somewhere among the others. No key begins with it. */
export function newKey(server) {
  return `${randomKey(server)}-${created++}-`;
}

export function times(length, make) {
  return Array.from({ length }, (_, position) => make(position));
}
