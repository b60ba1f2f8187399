/** The models for a history of transactions. Each key holds either a list that only grows, or a register. */
export const TRANSACTION_MODELS = ['list-append', 'rw-register'] as const;
export type TransactionModel = (typeof TRANSACTION_MODELS)[number];

/** A key, or a value that is written. Two are the same if they are `===`. */
export type Scalar = string | number | boolean;

/** One step of a transaction. A read has the value `null` if it found nothing, or if its transaction is not `ok`. */
export type Step =
  | readonly [f: 'append' | 'w', key: Scalar, value: Scalar]
  | readonly [f: 'r', key: Scalar, value: Scalar | readonly Scalar[] | null];

/** A transaction of a history. */
export interface Transaction {
  /**
   * The index of its invocation, or of its completion if there is no invocation. Explanations use this number in the
   * transaction's name, such as `T12`.
   */
  readonly id: number;
  /** Its session, if the history records one. */
  readonly process: number | string | undefined;
  /**
   * `ok` means committed, and `fail` means certainly not committed. `info` means that the outcome is unknown, which
   * includes a transaction that never completed.
   */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** The index of its invocation, if the history has one. */
  readonly call: number | undefined;
  /** The index of its completion, if the history has one. */
  readonly return: number | undefined;
  /** Where its steps are recorded: the line in the text, or the position in the sequence of events, counted from 1. */
  readonly line: number;
  readonly steps: readonly Step[];
  /** Its place in the commit order that the database reports. */
  readonly commit?: number | bigint | undefined;
  /** Why it failed, as the client recorded it. */
  readonly error?: string | undefined;
}
