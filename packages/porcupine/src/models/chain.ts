import type { Value } from '../values/cell.ts';
import { hashValue } from './hash.ts';

/** An immutable list with constant-time append. Each version shares its earlier elements with the previous versions. */
export interface Chain {
  readonly length: number;
  readonly last: Value;
  /** The list without its last element, or `null` if the list has only one element. */
  readonly rest: Chain | null;
  readonly hash: number;
}

/** Appends an element. */
export function extend(rest: Chain | null, last: Value): Chain {
  return { length: lengthOf(rest) + 1, last, rest, hash: hashNext(hashChain(rest), last) };
}

export function lengthOf(chain: Chain | null): number {
  return chain?.length ?? 0;
}

export function hashChain(chain: Chain | null): number {
  return chain?.hash ?? 0;
}

export function equalChains(a: Chain | null, b: Chain | null): boolean {
  if (lengthOf(a) !== lengthOf(b) || hashChain(a) !== hashChain(b)) return false;
  for (; a !== b; a = a!.rest, b = b!.rest) if (a!.last !== b!.last) return false;
  return true;
}

/** Whether the chain consists of exactly these values. */
export function holds(chain: Chain | null, values: readonly Value[]): boolean {
  if (lengthOf(chain) !== values.length) return false;
  for (let i = values.length - 1; chain !== null; i--, chain = chain.rest) {
    if (chain.last !== values[i]) return false;
  }
  return true;
}

/** The hashes of all prefixes of a list, by length. */
const hashesOf = new WeakMap<readonly Value[], Int32Array>();

/**
 * Returns `false` if the chain is certainly not a prefix of the values. It is fast when called repeatedly with the same
 * list.
 */
export function mayBeBeginning(chain: Chain | null, values: readonly Value[]): boolean {
  if (lengthOf(chain) > values.length) return false;
  let hashes = hashesOf.get(values);
  if (hashes === undefined) {
    hashes = new Int32Array(values.length + 1);
    for (const [i, value] of values.entries()) hashes[i + 1] = hashNext(hashes[i]!, value);
    hashesOf.set(values, hashes);
  }
  return hashes[lengthOf(chain)] === hashChain(chain);
}

function hashNext(hash: number, value: Value): number {
  return (Math.imul(hash, 31) + hashValue(value)) | 0;
}

export function toArray(chain: Chain | null): Value[] {
  const values: Value[] = [];
  for (; chain !== null; chain = chain.rest) values.push(chain.last);
  return values.reverse();
}
