import type { IsolationLevelName } from '@seaworthy/porcupine';
import { impliesLevel } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

import type { Balances } from './bank-accounts.ts';
import { BankCheck } from './bank-check.ts';
import { accountsFor, BankDurabilityCheck } from './bank-durability.ts';
import { gen } from '../../generators/gen.ts';
import type { Json } from '../../history/operation.ts';
import { builtInOptions } from '../built-in.ts';
import { untilSettled } from '../until-settled.ts';
import {
  CONVERGENCE_MS,
  CONVERGENCE_OPTIONS,
  isolationLevel,
  parseOptions,
  type ConvergenceOptions,
} from '../options.ts';
import { wholeNumber } from '../results.ts';
import { TransferGenerator } from './transfer-generator.ts';
import type { Workload } from '../workload.ts';

export interface BankOptions extends Pick<ConvergenceOptions, 'convergenceMs'> {
  /** Accounts are numbered from 0. Default 5, or as many as the run needs to show a lost transfer. */
  readonly accounts?: number;
  /** The initial balance of each account. Default 100. */
  readonly balance?: number;
  /** Whether a balance may be negative. Default false. */
  readonly overdraft?: boolean;
  /**
   * The level that the system promises. Anomalies that it allows are reported, but are not violations. Default: none
   * are allowed.
   */
  readonly isolation?: IsolationLevelName;
  /**
   * Whether the client transfers by atomic increments, which preserve the total at `read-atomic` and all stronger
   * levels. Default false.
   */
  readonly increments?: boolean;
}

const EXPECTED = 'the balances, as an object by account or as a list in the order of the accounts';

const ACCOUNTS = { usual: 5, most: 1000 };
const BALANCE = 100;
/** Even a quick system leaves the outcome of a transfer unknown about this often, which is once in five faults. */
const SECONDS_PER_EXCUSE = 30;

/**
 * The field of the bank's generator that holds the set-up which was made with it. It is a registered symbol, because a
 * test file may use its own copy of this package.
 */
const SET_UP = Symbol.for('seaworthy.chaos.bankSetUp');

type SetUp = Required<Pick<Workload, 'initial' | 'results'>>;

const schema = z.strictObject({
  accounts: z.int().min(2).max(ACCOUNTS.most).optional(),
  balance: z.int().nonnegative().optional(),
  overdraft: z.boolean().optional(),
  isolation: isolationLevel.optional(),
  increments: z.boolean().optional(),
  convergenceMs: CONVERGENCE_OPTIONS.convergenceMs,
});

/** `transfer` between accounts, and `read` of all balances at once. `init` creates the accounts before any fault. */
export function bankWorkload(given?: BankOptions): Workload {
  const options = parseOptions('bank', schema, given);
  const {
    accounts = ACCOUNTS.usual,
    balance = BALANCE,
    overdraft = false,
    isolation,
    increments = false,
  } = options;
  const { convergenceMs = CONVERGENCE_MS } = options;
  const isBelow = (level: 'read-atomic' | 'snapshot-isolation'): boolean =>
    isolation !== undefined && !impliesLevel(isolation, level);
  // Below snapshot isolation, two transfers may both act on the same balance. Increments then lose no money, but may overdraw.
  const allowed = {
    'wrong totals': isBelow(increments ? 'read-atomic' : 'snapshot-isolation'),
    overdrafts: isBelow('snapshot-isolation'),
  };
  const initial = initialBalances(accounts, balance);
  const setUp = setUpOf(initial);
  const generator = gen.mix([{ start: () => new TransferGenerator(initial) }, { f: 'read' }]);
  // Where the level allows lost updates, the balances cannot tell whether a transfer was durable.
  const durability = (): BankDurabilityCheck => new BankDurabilityCheck(initial, convergenceMs);
  const isJudged = !allowed['wrong totals'];
  return {
    name: 'bank',
    options,
    ...(isolation === undefined ? {} : { isolation }),
    ...setUp,
    generator: Object.defineProperty(generator, SET_UP, { value: setUp }),
    final: isJudged ? untilSettled(durability, () => ({ f: 'read' })) : { f: 'read' },
    convergenceMs,
    rules: isJudged ? [{ name: 'durability', start: durability }] : [],
    checker: {
      name: isolation === undefined ? 'bank' : `bank at ${isolation}`,
      start: () => new BankCheck(initial, overdraft, allowed),
    },
  };
}

function initialBalances(accounts: number, balance: number): Balances {
  return Object.fromEntries(Array.from({ length: accounts }, (_, account) => [account, balance]));
}

function setUpOf(initial: Balances): SetUp {
  return { initial: { f: 'init', value: initial }, results: { read: (value) => balancesOf(value, initial) } };
}

/** Undefined if the test has replaced the generator. */
function builtInSetUp({ generator }: Workload): SetUp | undefined {
  return Reflect.get(generator, SET_UP) as SetUp | undefined;
}

/** The bank with an `init` that offers this many accounts, unless the test has its own `initial` or `results`. */
export function offeringAccounts(bank: Workload, accounts: number): Workload {
  const setUp = builtInSetUp(bank);
  if (bank.initial !== setUp?.initial || bank.results !== setUp?.results) return bank;
  const balance = Number(builtInOptions(bank)?.['balance'] ?? BALANCE);
  return { ...bank, ...setUpOf(initialBalances(accounts, balance)) };
}

/**
 * If this is a bank whose accounts are too few to show a lost transfer in such a run, returns a number that leaves a
 * margin. Half of the clients may be in a transfer when a single fault begins, and a long run has many faults.
 */
export function findMissingAccounts(
  workload: Workload,
  clients: number,
  seconds: number,
): number | undefined {
  const options = workload.name === 'bank' ? builtInOptions(workload) : undefined;
  if (options === undefined || workload.rules?.length === 0 || builtInSetUp(workload) === undefined)
    return undefined;
  const excuses = Math.max(clients / 2, seconds / SECONDS_PER_EXCUSE);
  const accounts = Number(options['accounts'] ?? ACCOUNTS.usual);
  if (accounts >= Math.min(accountsFor(excuses), ACCOUNTS.most)) return undefined;
  return Math.min(Math.max(accountsFor(4 * excuses), ACCOUNTS.usual), ACCOUNTS.most);
}

/** An account whose balance is null is missing. */
function balancesOf(value: Json, initial: Balances): Balances {
  if (typeof value !== 'object') throw new TypeError(`expected ${EXPECTED}`);
  const entries = Object.entries<Json>((value ?? {}) as Readonly<Record<string, Json>>);
  if (!entries.every(([account]) => Object.hasOwn(initial, account)))
    throw new TypeError(`expected ${EXPECTED}`);
  return Object.fromEntries(
    entries.flatMap(([account, balance]) =>
      balance === null ? [] : [[account, wholeNumber(balance, EXPECTED)]],
    ),
  );
}
