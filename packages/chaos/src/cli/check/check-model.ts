import { ArgumentError, checkAsync, startingAt, type CheckResult } from '@seaworthy/porcupine';
import {
  builtInModels,
  chooseTransactionCheck,
  mayStartAnywhere,
  parseValue,
  runCheckCommand,
  runTransactionCommand,
  type BuiltInModel,
} from '@seaworthy/porcupine/internal';

import { UNKNOWN_REASONS } from '../../runner/checkers/linearizable.ts';
import { ChaosError } from '../../errors.ts';
import type { HistorySource } from './history-source.ts';
import { DEFAULT_TIME_LIMIT_MS, type CheckCommandOptions } from './options.ts';
import { outcomeOf, outcomeOfReport, type Outcome, type Summary } from './outcome.ts';

/** Checks a history as `porcupine check` does. Undefined if it is interrupted before the history is read. */
export async function checkModel(
  source: HistorySource,
  options: CheckCommandOptions,
): Promise<Outcome | undefined> {
  const { model: name, initial, timeLimitMs = DEFAULT_TIME_LIMIT_MS, signal } = options;
  const io = source.io(options);
  const checkLinearizability = (model: BuiltInModel) =>
    runCheckCommand({
      ...io,
      model,
      initial,
      check: ({ operations, failed }) =>
        checkAsync(operations, model, { failed, timeLimit: timeLimitMs, signal }),
      limitFlags: ['--time-limit'],
      timeLimitMs,
    });
  const transactions = findTransactionCheck(options);
  const outcome = await (transactions === undefined
    ? checkLinearizability(findModel(name, initial))
    : runTransactionCommand(transactions, io));
  if (outcome === undefined) return undefined;
  return 'text' in outcome
    ? outcomeOfReport(outcome)
    : outcomeOf(summarize(outcome.result, name, outcome.advice));
}

/** Throws `bad_arguments` for a flag about transactions that does not apply to the model. */
export function findTransactionCheck(
  options: CheckCommandOptions,
): ReturnType<typeof chooseTransactionCheck> {
  try {
    return chooseTransactionCheck(options.model, options);
  } catch (cause) {
    throw cause instanceof ArgumentError ? new ChaosError('bad_arguments', cause.message, { cause }) : cause;
  }
}

function findModel(name: string, initial: string | undefined): BuiltInModel {
  const model = builtInModels.get(name);
  if (model === undefined) throw new ChaosError('bad_arguments', `unknown model "${name}"`);
  if (initial === undefined) return model;
  if (mayStartAnywhere(model)) return startingAt(model, parseValue(initial));
  throw new ChaosError('bad_arguments', `--initial is for registers and keys, not for the model "${name}"`);
}

function summarize(
  { verdict, reason, partitions, stats }: CheckResult<unknown, unknown>,
  model: string,
  advice: readonly string[],
): Summary {
  return {
    verdict,
    model,
    operations: stats.operations,
    anomalies: partitions.flatMap(({ key, explanation }) => {
      if (explanation === undefined) return [];
      const { kind, sentence, operations, minimal } = explanation;
      return [{ key, kind, sentence: `${sentence}.`, operations, minimal }];
    }),
    ...(reason === undefined ? {} : { reason: UNKNOWN_REASONS[reason] }),
    ...(advice.length > 0 ? { advice } : {}),
    milliseconds: stats.elapsed,
  };
}
