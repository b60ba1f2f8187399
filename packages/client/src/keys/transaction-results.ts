import { SeaworthyError } from '../errors.ts';
import type { Answer, Outcome } from '../wire/index.ts';
import { decodeOutcomesWith } from '../wire/outcome.ts';
import { readPlain, type KeyValue, type ReadKeyValue } from './key-value.ts';
import { withPlainKeys } from './plain-item.ts';

/** The result of one action of a transaction. */
export type TransactionPart =
  | {
      readonly did: 'get';
      readonly items: readonly KeyValue[];
      readonly count: number;
      /** There are more keys than fit into an answer. */
      readonly more: boolean;
    }
  | { readonly did: 'put' | 'append'; readonly previous: KeyValue | null }
  | { readonly did: 'delete'; readonly deleted: number; readonly previous: readonly KeyValue[] }
  | { readonly did: 'choose'; readonly succeeded: boolean; readonly results: readonly TransactionPart[] }
  | Extract<Outcome, { did: 'add' | 'lease' | 'leases' | 'compact' }>;

export interface TransactionResult {
  /** Whether all conditions held. If so, the actions in `then` were performed, and otherwise the actions in `else`. */
  readonly succeeded: boolean;
  /** The revision of the changes or, if there were none, the store's revision at that time. */
  readonly revision: number;
  /** The result of each action, in order. */
  readonly results: readonly TransactionPart[];
}

export function toTransactionResult(answer: Answer, scopeBytes: number): TransactionResult {
  const { succeeded, revision } = answer;
  return { succeeded, revision, results: outcomesOf(answer, scopeBytes, revision).map(toPart) };
}

function outcomesOf(
  { result }: Answer,
  scopeBytes: number,
  revision: number,
  read = readPlain,
): readonly Outcome<KeyValue>[] {
  if (result === undefined) throw new SeaworthyError('protocol', 'the server sent no transaction results');
  return decodeOutcomesWith(result, (reader) => read(reader, scopeBytes, revision));
}

/**
 * The result of a transaction with one action. Its keys were read at `revision`, and the first
 * `scopeBytes` of each are left out.
 */
export function onlyOutcome<Did extends Outcome['did']>(
  answer: Answer,
  did: Did,
  scopeBytes = 0,
  revision: number = answer.revision,
  read?: ReadKeyValue,
): Extract<Outcome<KeyValue>, { did: Did }> {
  const [outcome] = outcomesOf(answer, scopeBytes, revision, read);
  if (outcome?.did !== did) throw new SeaworthyError('protocol', `the server sent no result for ${did}`);
  return outcome as Extract<Outcome<KeyValue>, { did: Did }>;
}

function toPart(outcome: Outcome<KeyValue>): TransactionPart {
  switch (outcome.did) {
    case 'get': {
      const { did, items, count, next } = outcome;
      return { did, items, count, more: next !== null };
    }
    case 'choose': {
      const { did, succeeded, outcomes } = outcome;
      return { did, succeeded, results: outcomes.map(toPart) };
    }
    case 'lease':
      return outcome.keys.length === 0 ? outcome : withPlainKeys(outcome);
    case 'put':
    case 'append':
    case 'delete':
    case 'add':
    case 'leases':
    case 'compact':
      return outcome;
  }
}
