import { ArgumentError, HistoryError } from '../errors.ts';
import { show } from '../history/event.ts';
import { Column } from './column.ts';
import type { Scalar, Step, Transaction, TransactionModel } from './transaction.ts';

/** Marks a missing row, step, list or index. */
export const NONE = -1;

export const Outcome = { ok: 0, fail: 1, info: 2 } as const;
const OUTCOMES = ['ok', 'fail', 'info'] as const;

/** A list that was read. Shorter reads that are a prefix of it share this entry. */
export interface StoredList {
  readonly key: number;
  readonly elements: Scalar[];
  /** A step that read the whole list. */
  read: number;
}

/**
 * The transactions of a history, stored losslessly in columns. Each takes about 200 bytes.
 *
 * A _row_ is a transaction's position in the order of completion. Steps, keys and sessions are numbered in the order in
 * which they appear, so no result depends on their names.
 */
export class TransactionTable {
  readonly model: TransactionModel;
  /** What a read finds in a register that has not been written. */
  readonly initial: Scalar | null;

  // These fields are indexed by row.
  readonly outcome = new Column(Uint8Array);
  readonly session = new Column(Int32Array);
  readonly call = new Column(Float64Array);
  readonly return = new Column(Float64Array);
  /**
   * The first step of each row. A row's steps end where the next row's steps begin, so there is one more entry than
   * there are rows.
   */
  readonly firstStep = new Column(Int32Array);
  readonly commit = new Map<number, number | bigint>();
  readonly error = new Map<number, string>();
  readonly #line = new Column(Float64Array);

  // These fields are indexed by step.
  readonly row = new Column(Int32Array);
  readonly key = new Column(Int32Array);
  readonly isWrite = new Column(Uint8Array);
  /** The value that was written, or that was read from a register. For a read of a list, the length of the list. */
  readonly value: (Scalar | null)[] = [];
  /** For a read that returned a non-empty list, the index of that list in {@link TransactionTable.lists}. */
  readonly list = new Column(Int32Array);

  readonly lists: StoredList[] = [];
  readonly keys: Scalar[] = [];
  readonly processes: (number | string)[] = [];

  readonly #keyNumbers = new Map<Scalar, number>();
  readonly #sessionNumbers = new Map<number | string, number>();
  /** By key: the step that wrote each value. */
  readonly #writes: Map<Scalar, number>[] = [];
  /** For each key, the stored list that the last read of the key refers to. */
  readonly #lastList: number[] = [];
  #lastReturn = NONE;

  constructor(model: TransactionModel, initial: Scalar | null = null) {
    this.model = model;
    this.initial = initial;
    this.firstStep.push(0);
  }

  get length(): number {
    return this.outcome.length;
  }

  /**
   * Adds a transaction, whose steps must fit the model. Transactions that are `ok` must be added in the order of their
   * completions. The transactions of one process must be added in the order in which the process ran them.
   *
   * @throws {HistoryError} if the transaction writes a value that was already written to the same key. The table cannot
   * be used after this error.
   */
  add(transaction: Omit<Transaction, 'id'>): void {
    const { process, outcome, call = NONE, return: end = NONE, commit, error } = transaction;
    const row = this.length;
    if (outcome === 'ok') {
      if (end <= this.#lastReturn || end <= call)
        throw new ArgumentError('expected transactions in the order of their completions');
      this.#lastReturn = end;
      if (commit !== undefined) this.commit.set(row, commit);
    }
    if (outcome === 'fail' && error !== undefined) this.error.set(row, error);
    this.outcome.push(outcome === 'ok' ? Outcome.ok : outcome === 'fail' ? Outcome.fail : Outcome.info);
    this.session.push(process === undefined ? NONE : this.#sessionOf(process));
    this.call.push(call);
    this.return.push(end);
    this.#line.push(transaction.line);
    for (const step of transaction.steps) this.#addStep(row, step, outcome === 'ok');
    this.firstStep.push(this.row.length);
  }

  /** The step that wrote this value to the key with this number. */
  writeOf(key: number, value: Scalar | null): number {
    return value === null ? NONE : (this.#writes[key]!.get(value) ?? NONE);
  }

  idOf(row: number): number {
    const call = this.call.data[row]!;
    return call === NONE ? this.return.data[row]! : call;
  }

  /** The transaction of a row, as it was added. */
  at(row: number): Transaction {
    const steps: Step[] = [];
    for (let step = this.firstStep.data[row]!; step < this.firstStep.data[row + 1]!; step++)
      steps.push(this.stepAt(step));
    const [call, end] = [this.call.data[row], this.return.data[row]];
    const [commit, error] = [this.commit.get(row), this.error.get(row)];
    return {
      id: this.idOf(row),
      process: this.processes[this.session.data[row]!],
      outcome: OUTCOMES[this.outcome.data[row]!]!,
      call: call === NONE ? undefined : call,
      return: end === NONE ? undefined : end,
      line: this.#line.data[row]!,
      steps,
      ...(commit === undefined ? {} : { commit }),
      ...(error === undefined ? {} : { error }),
    };
  }

  stepAt(step: number): Step {
    const key = this.keys[this.key.data[step]!]!;
    const value = this.value[step] ?? null;
    const isList = this.model === 'list-append';
    if (this.isWrite.data[step] === 1) return [isList ? 'append' : 'w', key, value!];
    if (!isList || value === null) return ['r', key, value];
    return ['r', key, this.lists[this.list.data[step]!]?.elements.slice(0, value as number) ?? []];
  }

  #addStep(row: number, [f, name, value]: Step, isOk: boolean): void {
    const key = this.#keyOf(name);
    const step = this.row.length;
    this.row.push(row);
    this.key.push(key);
    this.isWrite.push(f === 'r' ? 0 : 1);
    if (f === 'r' && isOk && this.model === 'list-append') {
      const elements = (value ?? []) as readonly Scalar[];
      this.value.push(elements.length);
      this.list.push(elements.length === 0 ? NONE : this.#store(key, elements, step));
      return;
    }
    this.value.push(f === 'r' && !isOk ? null : (value as Scalar | null));
    this.list.push(NONE);
    if (f === 'r') return;
    if (value === this.initial) throw this.#wroteInitial(row, name);
    const writes = this.#writes[key]!;
    const earlier = writes.get(value);
    if (earlier !== undefined) throw this.#writtenTwice(earlier, step);
    writes.set(value, step);
  }

  /**
   * Stores a list that was read. Most reads of a key repeat or extend the same list. Each read is therefore compared
   * with the key's last stored list, and if they match, the step keeps only the length.
   */
  #store(key: number, read: readonly Scalar[], step: number): number {
    const last = this.#lastList[key]!;
    if (last !== NONE) {
      const list = this.lists[last]!;
      const { elements } = list;
      const shared = Math.min(elements.length, read.length);
      let at = 0;
      while (at < shared && elements[at] === read[at]) at++;
      if (at === shared) {
        if (at < read.length) list.read = step;
        while (at < read.length) elements.push(read[at++]!);
        return last;
      }
    }
    this.#lastList[key] = this.lists.length;
    return this.lists.push({ key, elements: [...read], read: step }) - 1;
  }

  #keyOf(name: Scalar): number {
    let key = this.#keyNumbers.get(name);
    if (key === undefined) {
      key = this.keys.push(name) - 1;
      this.#keyNumbers.set(name, key);
      this.#writes.push(new Map());
      this.#lastList.push(NONE);
    }
    return key;
  }

  #sessionOf(process: number | string): number {
    let session = this.#sessionNumbers.get(process);
    if (session === undefined) {
      session = this.processes.push(process) - 1;
      this.#sessionNumbers.set(process, session);
    }
    return session;
  }

  #wroteInitial(row: number, key: Scalar): HistoryError {
    return new HistoryError(
      'DUPLICATE_WRITE',
      this.#line.data[row]!,
      'no write of the initial value, so that each read identifies the write that it saw',
      `a mistake in the test: ${show(this.initial)} was written to key ${show(key)}`,
    );
  }

  #writtenTwice(first: number, second: number): HistoryError {
    const [, key, value] = this.stepAt(second);
    const lineOf = (step: number): number => this.#line.data[this.row.data[step]!]!;
    return new HistoryError(
      'DUPLICATE_WRITE',
      lineOf(second),
      'each value to be written to a key at most once, so that each read identifies the write that it saw',
      `a mistake in the test: ${show(value)} was written to key ${show(key)} in line ${lineOf(first)} too`,
    );
  }
}
