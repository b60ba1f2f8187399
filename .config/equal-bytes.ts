import { expect } from 'vitest';

/** Compares byte arrays of one class natively. Vitest would list their keys and compare them one by one. */
function equalBytes(one: unknown, other: unknown): boolean | undefined {
  if (!(one instanceof Uint8Array && other instanceof Uint8Array)) return undefined;
  return one.constructor === other.constructor ? Buffer.compare(one, other) === 0 : undefined;
}

// This file runs before each test file, also in a worker that has run it before.
const IS_ADDED = Symbol.for('seaworthy.equalBytes');
if (!(IS_ADDED in globalThis)) expect.addEqualityTesters([equalBytes]);
Object.assign(globalThis, { [IS_ADDED]: true });
