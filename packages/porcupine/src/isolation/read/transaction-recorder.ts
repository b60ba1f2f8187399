import { ArgumentError, HistoryError } from '../../errors.ts';
import { problem, readFields, readType, show } from '../../history/event.ts';
import type { RawEvent } from '../../history/event.ts';
import { IndependentKeys } from '../../history/independent.ts';
import { isValue } from '../../models/codec.ts';
import type { TransactionHistory } from '../transaction-history.ts';
import { TransactionTable } from '../transaction-table.ts';
import { TRANSACTION_MODELS } from '../transaction.ts';
import type { Step, Transaction, TransactionModel } from '../transaction.ts';
import { EventPairing, readSession } from './event-pairing.ts';
import type { Process } from './event-pairing.ts';
import { stepFunction, StepReader } from './step-reader.ts';
import { type OptionNames, refuseUnknownOptions } from '../../unknown-options.ts';

/** Options for interpreting the events in a history of transactions. */
export interface TransactionOptions {
  readonly model: TransactionModel;
  /**
   * The field of `ok` events that holds the transaction's place in the database's commit order, such as a revision or
   * a timestamp: a number, a bigint or a string of digits.
   */
  readonly commitOrder?: string | undefined;
  /**
   * Whether to refuse a history in which no `ok` event has the `commitOrder` field. That usually means that the name of
   * the field is wrong. Default: true.
   */
  readonly requireCommitOrder?: boolean | undefined;
  /**
   * For `rw-register`: the initial value of every register. No transaction may write this value. By default, registers
   * start empty.
   */
  readonly initial?: string | number | undefined;
}

export const TRANSACTION_OPTIONS: OptionNames<TransactionOptions> = {
  model: true,
  commitOrder: true,
  requireCommitOrder: true,
  initial: true,
};

type Fields = Record<string, unknown>;

interface Invocation {
  readonly process: Process;
  readonly call: number;
  readonly line: number;
  /** The field `key`, which a completion need not repeat. */
  readonly key: unknown;
  readonly steps: readonly Step[];
}

const NO_STEPS: readonly Step[] = [];
/** The key that is used for single operations without a key. */
const ONLY_KEY = 'value';

/** Builds a history of transactions from events that are added one by one, in the order in which they happened. */
export class TransactionRecorder {
  readonly #table: TransactionTable;
  readonly #steps: StepReader;
  readonly #commitOrder: string | undefined;
  readonly #requiresCommit: boolean;
  readonly #pairing = new EventPairing<Invocation>();
  readonly #independent = new IndependentKeys();
  /**
   * The open invocations without a process that also matched an earlier completion. That completion may really have
   * been theirs, so the time of these invocations is not used.
   */
  readonly #interchangeable = new Set<Invocation>();
  #position = 0;
  #hasInvocations = false;
  #firstOkLine: number | undefined;
  #history: TransactionHistory | undefined;

  /** @throws {ArgumentError} */
  constructor(options: TransactionOptions) {
    refuseUnknownOptions('a history of transactions', options, TRANSACTION_OPTIONS);
    const {
      model,
      commitOrder,
      requireCommitOrder = true,
      initial,
    } = (options as TransactionOptions | undefined) ?? {};
    if (model === undefined || !TRANSACTION_MODELS.includes(model))
      throw new ArgumentError(`expected the model ${TRANSACTION_MODELS.join(' or ')}, found ${show(model)}`);
    if (commitOrder !== undefined && (typeof commitOrder !== 'string' || commitOrder === ''))
      throw new ArgumentError(`expected the commit order as the name of a field, found ${show(commitOrder)}`);
    if (initial !== undefined && model !== 'rw-register')
      throw new ArgumentError(`expected no initial value for the model ${model}, whose keys start empty`);
    if (initial !== undefined && !isValue(initial))
      throw new ArgumentError(`expected the initial value as a string or a number, found ${show(initial)}`);
    this.#table = new TransactionTable(model, initial);
    this.#steps = new StepReader(model);
    this.#commitOrder = commitOrder?.replace(/^:/, '');
    this.#requiresCommit = requireCommitOrder && commitOrder !== undefined;
  }

  /**
   * @throws {HistoryError} whose `line` is the position of the event, from 1. The recorder cannot be used after an
   * error.
   */
  add(event: unknown): void {
    if (this.#history !== undefined)
      throw new ArgumentError('expected no event after the end of the history');
    this.addRaw({ line: ++this.#position, value: event });
  }

  /** @internal */
  addRaw(raw: RawEvent): void {
    const fields = this.#separateKey(readFields(raw), raw);
    const index = this.#pairing.number(fields, raw);
    if (index === undefined) return;
    const type = readType(fields, raw);
    const process = readSession(fields, raw);
    if (type !== 'invoke') return this.#complete(type, process, index, fields, raw);
    const key = fields['key'] ?? null;
    const steps = this.#readSteps(fields, key, false, raw);
    this.#pairing.open(process, { process, call: index, line: raw.line, key, steps }, raw);
  }

  /**
   * The history. Transactions that are still open have an unknown outcome.
   *
   * @throws {HistoryError}
   */
  end(): TransactionHistory {
    if (this.#history !== undefined) return this.#history;
    const table = this.#table;
    for (const { process, call, line, steps } of this.#pairing.unfinished())
      table.add({ process, outcome: 'info', call, return: undefined, line, steps });
    if (this.#requiresCommit && this.#firstOkLine !== undefined && table.commit.size === 0) {
      const expected = `the commit order in the field ${show(this.#commitOrder)} of ok events`;
      throw new HistoryError('INVALID_EVENT', this.#firstOkLine, expected, 'no event that has it');
    }
    this.#history = { table, ...this.#pairing.background() };
    return this.#history;
  }

  /** In a history without invocations, the completions determine whether values have the form `[key, value]`. */
  #separateKey(fields: Fields, raw: RawEvent): Fields {
    const { type, f, value } = fields;
    this.#hasInvocations ||= type === 'invoke' && fields['process'] !== 'nemesis';
    if (this.#hasInvocations) return this.#independent.separate(fields, raw);
    if (!Array.isArray(value) || beginsWithStep(value)) return fields;
    const isListRead = this.#table.model === 'list-append' && stepFunction(f) === 'r';
    if (isListRead && typeof value[1] !== 'object') return fields;
    return { ...this.#independent.separate({ ...fields, type: 'invoke' }, raw), type };
  }

  #complete(
    outcome: Transaction['outcome'],
    process: Process,
    index: number,
    fields: Fields,
    raw: RawEvent,
  ): void {
    const isAmbiguous = process === undefined && this.#pairing.anonymous.size > 1;
    const invocation = this.#pairing.close(process, isAmbiguous ? this.#identify(fields, raw) : undefined);
    const call =
      invocation === undefined || (process === undefined && this.#interchangeable.delete(invocation))
        ? undefined
        : invocation.call;
    const key = fields['key'] ?? invocation?.key ?? null;
    let steps = invocation?.steps ?? NO_STEPS;
    let { line } = raw;
    let commit: Transaction['commit'];
    if (outcome === 'ok') {
      steps = this.#readAnswer(fields, key, steps, raw);
      commit = this.#commitOrder === undefined ? undefined : readCommit(fields, this.#commitOrder, raw);
      this.#firstOkLine ??= line;
    } else if (invocation !== undefined && (steps.length > 0 || !Array.isArray(fields['value']))) {
      line = invocation.line;
    } else steps = this.#readSteps(fields, key, false, raw);
    const error = outcome === 'fail' ? readError(fields['error']) : undefined;
    this.#table.add({ process, outcome, call, return: index, line, steps, commit, error });
  }

  /**
   * Finds the invocation for a completion that has no process, by choosing the oldest open invocation with the same
   * steps. Choosing an invocation later than the true one would invent a real-time order, which could lead to a false
   * anomaly.
   */
  #identify(fields: Fields, raw: RawEvent): Invocation {
    const steps = Array.isArray(fields['value'])
      ? this.#readSteps(fields, fields['key'] ?? null, false, raw)
      : undefined;
    const [oldest, ...others] = [...this.#pairing.anonymous].filter(
      (open) => steps !== undefined && (open.steps.length === 0 || areSameSteps(open.steps, steps)),
    );
    if (oldest === undefined) {
      const expected =
        'a "process", or the same steps as an open invocation, to identify the invocation that this event completes';
      throw problem(raw, 'MISMATCHED_COMPLETION', expected, show(fields['value']), 'value');
    }
    for (const other of others) this.#interchangeable.add(other);
    return oldest;
  }

  #readAnswer(fields: Fields, key: unknown, invoked: readonly Step[], raw: RawEvent): readonly Step[] {
    // If a transaction reads nothing, recorders may omit the value from its completion.
    if (!Array.isArray(fields['value']) && invoked.length > 0 && invoked.every(isWrite)) return invoked;
    const steps = this.#readSteps(fields, key, true, raw);
    if (invoked.length === 0 || haveSameWrites(invoked, steps)) return steps;
    const expected = `the writes that were invoked, ${show(invoked.filter(isWrite))}`;
    throw problem(raw, 'MISMATCHED_COMPLETION', expected, show(steps.filter(isWrite)), 'value');
  }

  #readSteps(fields: Fields, key: unknown, isOk: boolean, raw: RawEvent): readonly Step[] {
    const { f, value = null } = fields;
    if (f !== 'txn' && stepFunction(f) !== undefined && !beginsWithStep(value))
      return this.#steps.read([[f, key ?? ONLY_KEY, value]], null, isOk, raw);
    if (Array.isArray(value)) return this.#steps.read(value, key, isOk, raw);
    if (value === null && !isOk) return NO_STEPS;
    const expected = '"value" to be the steps of a transaction, such as [["r", key, value]]';
    throw problem(raw, 'INVALID_VALUE', expected, show(fields['value']));
  }
}

/** Whether the value of an event looks like the steps of a transaction rather than the value of a single operation. */
export function beginsWithStep(value: unknown): boolean {
  return Array.isArray(value) && Array.isArray(value[0]) && stepFunction(value[0][0]) !== undefined;
}

function isWrite(step: Step): boolean {
  return step[0] !== 'r';
}

function areSameSteps(a: readonly Step[], b: readonly Step[]): boolean {
  return (
    a.length === b.length &&
    a.every(([f, key], at) => f === b[at]![0] && key === b[at]![1]) &&
    haveSameWrites(a, b)
  );
}

function haveSameWrites(a: readonly Step[], b: readonly Step[]): boolean {
  for (let i = 0, j = 0; ; i++, j++) {
    while (i < a.length && !isWrite(a[i]!)) i++;
    while (j < b.length && !isWrite(b[j]!)) j++;
    if (i === a.length || j === b.length) return i === a.length && j === b.length;
    if (a[i]![1] !== b[j]![1] || a[i]![2] !== b[j]![2]) return false;
  }
}

function readCommit(fields: Fields, name: string, raw: RawEvent): Transaction['commit'] {
  const commit = Object.hasOwn(fields, name) ? (fields[name] ?? undefined) : undefined;
  if (commit === undefined || typeof commit === 'bigint') return commit;
  if (typeof commit === 'number' && Math.abs(commit) <= Number.MAX_SAFE_INTEGER) return commit;
  // An EDN integer that is too large for a JavaScript number arrives as a string.
  if (typeof commit === 'string' && /^\d+N?$/.test(commit)) return BigInt(commit.replace('N', ''));
  const expected = `${show(name)} to be a number within ±(2^53 - 1), or a string of digits`;
  throw problem(raw, 'INVALID_VALUE', expected, show(commit), name);
}

function readError(error: unknown): string | undefined {
  if (error === undefined || error === null) return undefined;
  if (error instanceof Error) return error.message;
  if (typeof error === 'string') return error;
  try {
    return JSON.stringify(error);
  } catch {
    return undefined;
  }
}
