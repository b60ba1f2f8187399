import { ArgumentError } from '../errors.ts';
import { readEventStream, TEXT_OPTIONS } from '../history/event-reader.ts';
import type { TextOptions } from '../history/event-reader.ts';
import { problem, readFields, readType, show } from '../history/event.ts';
import type { RawEvent } from '../history/event.ts';
import { EventPairing, readSession } from '../isolation/read/event-pairing.ts';
import type { Process } from '../isolation/read/event-pairing.ts';
import { findBankFault, totalOf } from './find-bank-fault.ts';
import type { Balances } from './find-bank-fault.ts';
import type { InvariantResult, InvariantViolation } from './invariant-result.ts';
import { type OptionNames, refuseUnknownOptions } from '../unknown-options.ts';

export interface BankOptions {
  /**
   * The expected sum of the balances. By default, it is the sum in the `init` operation. Without that operation, it is
   * the sum in the first read that finds a balance in every account.
   */
  readonly total?: number | undefined;
  /** Whether a balance may be below 0. Default: false. */
  readonly negativeBalances?: boolean | undefined;
}

const BANK_OPTIONS: OptionNames<BankOptions> = { total: true, negativeBalances: true };

interface Read {
  readonly id: number;
  readonly line: number;
  readonly balances: Balances;
}

const NAMES = {
  'unexpected-key': 'unknown account',
  'missing-account': 'missing account',
  'nil-balance': 'missing balance',
  'wrong-total': 'wrong total',
  'negative-value': 'negative balance',
} as const;

const SHOWN_ACCOUNTS = 20;

/**
 * Checks the events of Jepsen's bank workload. Transfers only move money between accounts, so every read must find the
 * same total.
 *
 * @throws {HistoryError} whose `line` is the position in the sequence, from 1.
 */
export function checkBank(events: Iterable<unknown>, options: BankOptions = {}): InvariantResult {
  refuseUnknownOptions('checkBank', options, BANK_OPTIONS);
  const bank = new Bank(options);
  let line = 0;
  for (const value of events) bank.add({ line: ++line, value });
  return bank.check();
}

/**
 * {@link checkBank} for the bytes of a file.
 *
 * @throws {HistoryError} naming the line and what was expected there.
 */
export async function checkBankStream(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  options: BankOptions & TextOptions = {},
): Promise<InvariantResult> {
  refuseUnknownOptions('checkBankStream', options, { ...BANK_OPTIONS, ...TEXT_OPTIONS });
  const bank = new Bank(options);
  await readEventStream(chunks, (event) => bank.add(event), options);
  return bank.check();
}

class Bank {
  readonly #options: BankOptions;
  readonly #pairing = new EventPairing<{ readonly call: number }>();
  readonly #reads: Read[] = [];
  readonly #inTransfers = new Set<string>();
  /** The operation with which the chaos runner creates the accounts. */
  #init: Read | undefined;
  /**
   * The processes that have seen all accounts that `init` created. Any other process may be reading from a replica that
   * has not received the accounts yet.
   */
  readonly #informed = new Set<Process>();

  constructor(options: BankOptions) {
    if (options.total !== undefined && !Number.isSafeInteger(options.total))
      throw new ArgumentError(`expected the total to be an integer, found ${show(options.total)}`);
    this.#options = options;
  }

  add(raw: RawEvent): void {
    const fields = readFields(raw);
    const index = this.#pairing.number(fields, raw);
    if (index === undefined) return;
    const { f, value } = fields;
    const [type, process] = [readType(fields, raw), readSession(fields, raw)];
    if (f !== 'read' && f !== 'transfer' && f !== 'init')
      throw problem(raw, 'UNKNOWN_FUNCTION', '"f" to be one of read, transfer, init', show(f));
    if (f === 'transfer') this.#noteAccounts(value);
    if (type === 'invoke') return this.#pairing.open(process, { call: index }, raw);
    const id = this.#pairing.close(process)?.call ?? index;
    if (f === 'transfer' || type !== 'ok') return;
    const read = { id, line: raw.line, balances: readBalances(value, raw) };
    if (f === 'init') this.#init = read;
    else if (fields['final'] === true || this.#isInformed(process, read)) this.#reads.push(read);
  }

  check(): InvariantResult {
    const reads = this.#reads;
    const common = { model: 'bank', reads: reads.length } as const;
    const first =
      this.#init ??
      reads.find(({ balances }) => isComplete(balances)) ??
      reads.find(({ balances }) => Object.keys(balances).length > 0);
    const { total = first && totalOf(first.balances), negativeBalances = false } = this.#options;
    if (total === undefined || reads.length === 0)
      return { verdict: 'unknown', reason: 'no-reads', ...common, anomalies: [] };
    const accounts = [...new Set([...Object.keys((first ?? reads[0]!).balances), ...this.#inTransfers])];
    const origin = this.#init === undefined ? 'the read' : 'init';
    const source =
      this.#options.total === undefined
        ? ` The expected total comes from ${origin} in line ${first!.line}.`
        : '';
    const anomalies = new Map<string, InvariantViolation>();
    for (const { id, line, balances } of reads) {
      const fault = findBankFault(balances, { accounts, total, negativeBalances });
      if (fault === undefined) continue;
      const { type, what } = fault;
      const example = anomalies.get(type) ?? {
        type,
        name: NAMES[type],
        sentence: `The read in line ${line} ${what}: ${describe(balances)}.${type === 'wrong-total' ? source : ''}`,
        operations: [id],
        count: 0,
      };
      anomalies.set(type, { ...example, count: example.count + 1 });
    }
    return {
      verdict: anomalies.size > 0 ? 'invalid' : 'valid',
      ...common,
      total,
      anomalies: [...anomalies.values()],
    };
  }

  #isInformed(process: Process, { balances }: Read): boolean {
    if (this.#init === undefined || this.#informed.has(process)) return true;
    const hasAll = Object.keys(this.#init.balances).every((account) => Object.hasOwn(balances, account));
    if (hasAll) this.#informed.add(process);
    return hasAll;
  }

  #noteAccounts(transfer: unknown): void {
    const { from, to } = (transfer ?? {}) as { readonly from?: unknown; readonly to?: unknown };
    for (const account of [from, to]) {
      if (typeof account !== 'string' && typeof account !== 'number') continue;
      // An EDN keyword is read without its colon as the key of a map, but with its colon as a value. Remove the colon
      // so that both forms name the same account.
      this.#inTransfers.add(String(account).replace(/^:/, ''));
    }
  }
}

/** Fractions are refused, as their sum depends on rounding. */
function readBalances(value: unknown, raw: RawEvent): Balances {
  if (typeof value === 'object') {
    const balances: Readonly<Record<string, unknown>> = { ...value };
    const amounts = Object.values(balances).filter((balance) => balance !== null);
    const isExact =
      amounts.every(Number.isSafeInteger) &&
      Number.isSafeInteger((amounts as number[]).reduce((sum, amount) => sum + Math.abs(amount), 0));
    if (isExact) return balances as Balances;
  }
  const expected =
    '"value" of a read to be the balance of each account, as integers that add up to less than 2^53';
  throw problem(raw, 'INVALID_VALUE', expected, show(value));
}

function isComplete(balances: Balances): boolean {
  const amounts = Object.values(balances);
  return amounts.length > 0 && !amounts.includes(null);
}

function describe(balances: Balances): string {
  const entries = Object.entries(balances);
  const shown = entries.slice(0, SHOWN_ACCOUNTS).map(([account, balance]) => `${account}: ${balance}`);
  return `{${shown.join(', ')}${entries.length > SHOWN_ACCOUNTS ? ', …' : ''}}`;
}
