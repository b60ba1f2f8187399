import type { KeyValue, TransactionPart } from '@seaworthy/client';
import type { Encoding, KeyItem, Outcome } from '@seaworthy/client/wire';

import type { Item, PartResult } from '../../runner/history/keys.ts';

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

/** Keys as text, without a scope. */
export const TEXT: Encoding<string> = {
  scope: new Uint8Array(0),
  key: (text) => encoder.encode(text),
  value: (text) => encoder.encode(text),
};

/** Converts an item from the client library. */
export function fromLibrary(item: KeyValue): Item {
  const { key, text: value, createRevision, modRevision, version, lease } = item;
  return { key, value, createRevision, modRevision, version, lease };
}

/** Converts an item from the wire format. */
export function fromWire({ key, value, ...history }: KeyItem): Item {
  return { key: decoder.decode(key), value: decoder.decode(value), ...history };
}

/** Converts the results of a transaction from the client library. */
export function partsOf(parts: readonly TransactionPart[]): readonly PartResult[] {
  return parts.map((part) => {
    switch (part.did) {
      case 'get':
        return { ...part, items: part.items.map(fromLibrary) };
      case 'put':
      case 'append':
        return { ...part, previous: part.previous === null ? null : fromLibrary(part.previous) };
      case 'delete':
        return { ...part, previous: part.previous.map(fromLibrary) };
      case 'choose':
        return { ...part, results: partsOf(part.results) };
      case 'lease':
        return leaseOf(part);
      default:
        return part;
    }
  });
}

/** Converts the results of a transaction from the wire format. */
export function outcomesOf(outcomes: readonly Outcome[]): readonly PartResult[] {
  return outcomes.map((outcome): PartResult => {
    switch (outcome.did) {
      case 'get': {
        const { did, items, count, next } = outcome;
        return { did, items: items.map(fromWire), count, more: next !== null };
      }
      case 'put':
      case 'append':
        return { ...outcome, previous: outcome.previous === null ? null : fromWire(outcome.previous) };
      case 'delete':
        return { ...outcome, previous: outcome.previous.map(fromWire) };
      case 'choose':
        return { did: 'choose', succeeded: outcome.succeeded, results: outcomesOf(outcome.outcomes) };
      case 'lease':
        return leaseOf(outcome);
      default:
        return outcome;
    }
  });
}

function leaseOf({ lease, ttlMs, keys }: Extract<Outcome, { did: 'lease' }>): PartResult {
  return { did: 'lease', lease, ttlMs, keys: keys.map((key) => decoder.decode(key)) };
}
