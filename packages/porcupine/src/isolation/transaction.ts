/** What the keys of a history of transactions hold: lists that grow, or registers. */
export const TRANSACTION_MODELS = ['list-append', 'rw-register'] as const;
export type TransactionModel = (typeof TRANSACTION_MODELS)[number];

/** A key, or a value that is written. Two are the same if they are `===`. */
export type Scalar = string | number | boolean;

/** One step of a transaction. A read of `null` found nothing, or belongs to a transaction that is not `ok`. */
export type Step =
  | readonly [f: 'append' | 'w', key: Scalar, value: Scalar]
  | readonly [f: 'r', key: Scalar, value: Scalar | readonly Scalar[] | null];

/** A transaction of a history. */
export interface Transaction {
  /** The index of its invocation, or of its completion if it has none. Explanations call it `T` and this number. */
  readonly id: number;
  /** Its session, if the history records one. */
  readonly process: number | string | undefined;
  /** `ok`: committed. `fail`: certainly not committed. `info`: unknown, also if it never completed. */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** The index of its invocation, if the history has one. */
  readonly call: number | undefined;
  /** The index of its completion, if the history has one. */
  readonly return: number | undefined;
  /** The line of the text, or the position in the sequence from 1, that gives its steps. */
  readonly line: number;
  readonly steps: readonly Step[];
  /** Its place in the commit order that the database reports. */
  readonly commit?: number | bigint | undefined;
  /** Why it failed, as the client recorded it. */
  readonly error?: string | undefined;
}
