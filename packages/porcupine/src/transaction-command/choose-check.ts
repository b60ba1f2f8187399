import { ArgumentError } from '../errors.ts';
import type { EventOrder } from '../history/clock-order.ts';
import { parseIsolationLevel } from '../isolation/levels.ts';
import type { IsolationLevel } from '../isolation/levels.ts';
import type { TransactionModel } from '../isolation/transaction.ts';
import { builtInModels } from '../models/built-in.ts';
import { parseValue } from '../models/register/starting-at.ts';
import type { Value } from '../values/cell.ts';

/**
 * The names that `--model` accepts. It also accepts the path of a module.
 *
 * @internal
 */
export const MODEL_NAMES: readonly string[] = [...builtInModels.keys(), 'rw-register', 'bank', 'long-fork'];

/**
 * The unparsed values of those flags of a `check` command that apply only to some models.
 *
 * @internal
 */
export interface ModelFlags {
  readonly isolation?: string | undefined;
  readonly commitOrder?: string | undefined;
  readonly total?: string | undefined;
  readonly negativeBalances?: boolean | undefined;
  readonly initial?: string | undefined;
  readonly nil?: string | undefined;
  readonly order?: EventOrder | undefined;
  readonly orders?: boolean | undefined;
  readonly html?: string | undefined;
}

export interface IsolationCheck {
  readonly model: TransactionModel;
  readonly isolation: IsolationLevel;
  readonly commitOrder: string | undefined;
  readonly initial?: Value;
}

/** A check other than that of linearizability. */
export type TransactionCheck =
  | IsolationCheck
  | { readonly model: 'bank'; readonly total: number | undefined; readonly negativeBalances: boolean }
  | { readonly model: 'long-fork' };

/**
 * The check that the flags ask for, or `undefined` for a check of linearizability.
 *
 * @throws {ArgumentError} naming a flag that is wrong, or does not apply.
 * @internal
 */
export function chooseTransactionCheck(model: string, flags: ModelFlags): TransactionCheck | undefined {
  const { isolation, commitOrder, total, negativeBalances = false } = flags;
  const hasLevels = model === 'list-append' || model === 'rw-register';
  const ofLevels =
    isolation !== undefined ? '--isolation' : commitOrder !== undefined ? '--commit-order' : undefined;
  const ofBank = total !== undefined ? '--total' : negativeBalances ? '--negative-balances' : undefined;
  if (ofLevels !== undefined && !hasLevels)
    throw new ArgumentError(`${ofLevels} is for the models list-append and rw-register, not for ${model}`);
  if (ofBank !== undefined && model !== 'bank')
    throw new ArgumentError(`${ofBank} is for the model bank, not for ${model}`);
  if (model === 'list-append' && ofLevels === undefined) return undefined;
  if (!hasLevels && model !== 'bank' && model !== 'long-fork') return undefined;
  const initial = model === 'rw-register' ? flags.initial : undefined;
  refuseFlagsOfLinearizability(initial === undefined ? flags : { ...flags, initial: undefined });
  if (commitOrder === '') throw new ArgumentError('expected --commit-order to be the name of a field');
  const start = initial === undefined ? {} : { initial: parseValue(initial) };
  if (hasLevels) return { model, isolation: readLevel(isolation), commitOrder, ...start };
  if (flags.html !== undefined) throw new ArgumentError(`--html: there is no picture for the model ${model}`);
  return model === 'bank' ? { model, total: readTotal(total), negativeBalances } : { model };
}

/**
 * @throws {ArgumentError} for a flag that applies only to linearizability checks, and that would change the meaning of
 * the history.
 */
export function refuseFlagsOfLinearizability({ initial, nil, order, orders }: ModelFlags): void {
  const refusals: readonly (readonly [isGiven: boolean, flag: string, reason: string])[] = [
    [initial !== undefined, '--initial', 'only the keys of rw-register can start at a value'],
    [nil === 'unknown', '--nil unknown', 'a read of nil always means that the key was empty'],
    [order === 'time', '--order time', 'they are always ordered by their lines'],
    [orders === true, '--orders', 'they have no linearization'],
  ];
  const [, flag, reason] = refusals.find(([isGiven]) => isGiven) ?? [];
  if (flag !== undefined) throw new ArgumentError(`${flag} does not apply to transactions: ${reason}`);
}

function readLevel(name = 'strict-serializable'): IsolationLevel {
  try {
    return parseIsolationLevel(name);
  } catch (error) {
    throw new ArgumentError(`--isolation: ${(error as Error).message}`);
  }
}

function readTotal(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new ArgumentError(`expected --total to be an integer, found ${text}`);
}
