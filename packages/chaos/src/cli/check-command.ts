import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';

import {
  ArgumentError,
  builtInModels,
  checkAsync,
  chooseTransactionCheck,
  HistoryError,
  mayStartAnywhere,
  parseValue,
  runCheckCommand,
  runTransactionCommand,
  startingAt,
  type BuiltInModel,
  type CheckResult,
  type ModelFlags,
  type ReadOptions,
} from '@seaworthy/porcupine';

import { UNKNOWN_REASONS } from '../checkers/linearizable.ts';
import { ChaosError, messageOf } from '../errors.ts';
import { exitCodeOf } from '../run/exit-codes.ts';
import { formatDuration } from '../util/temporal.ts';

const DEFAULT_TIME_LIMIT_MS = 120_000;

/** How the file is parsed; options that are left out are detected. */
type Reading = Pick<ReadOptions, 'format' | 'encoding' | 'nil' | 'order'>;

export interface CheckCommandOptions
  extends Reading, Pick<ModelFlags, 'isolation' | 'commitOrder' | 'total' | 'negativeBalances'> {
  readonly model: string;
  /** What registers and keys hold at first; `"0"` in quotes is text. Default: nothing. */
  readonly initial?: string;
  /** Where to write a picture of the history. */
  readonly html?: string;
  readonly json: boolean;
  /** Of a search for a linearization. Default: 2 minutes. */
  readonly timeLimitMs: number | undefined;
  /** Aborts the check, which then reports its partial result. */
  readonly signal: AbortSignal;
  /** From then on, Ctrl-C ends the process. */
  readonly releaseInterrupt?: () => void;
  readonly print: (text: string) => void;
}

type AnyResult = CheckResult<unknown, unknown>;

/**
 * Checks a history from a file, or from the standard input for `-`; returns the exit code.
 *
 * @throws {ChaosError} when a file cannot be read or written, or holds no history.
 */
export async function checkCommand(file: string, options: CheckCommandOptions): Promise<number> {
  const { model: name, initial, html, json, timeLimitMs = DEFAULT_TIME_LIMIT_MS, signal, print } = options;
  const io = {
    open: () => addAbortSignal(signal, file === '-' ? process.stdin : createReadStream(file)),
    reading: options,
    readError: (cause: unknown) => readError(file, cause),
    picture: html === undefined ? undefined : { write: (page: string) => writePicture(html, page) },
    signal,
    releaseInterrupt: () => options.releaseInterrupt?.(),
    givenLimits: options.timeLimitMs === undefined ? [] : ['--time-limit'],
  };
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
  if (outcome === undefined) {
    print('UNKNOWN: interrupted before the history was read');
    return exitCodeOf('unknown');
  }
  if ('text' in outcome) {
    print(json ? outcome.json : `${outcome.verdict.toUpperCase()}: ${outcome.text}`);
    return exitCodeOf(outcome.verdict);
  }
  const { result, advice } = outcome;
  const summary = summarize(result, name, advice);
  print(json ? JSON.stringify(summary, null, 2) : describe(summary));
  return exitCodeOf(result.verdict);
}

function findTransactionCheck(options: CheckCommandOptions): ReturnType<typeof chooseTransactionCheck> {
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

function readError(file: string, cause: unknown): ChaosError {
  if (cause instanceof HistoryError || cause instanceof ArgumentError)
    return new ChaosError('bad_history', `${file}: ${cause.message}`, { cause });
  return new ChaosError('unreadable_file', `cannot read the history ${file}: ${messageOf(cause)}`, { cause });
}

async function writePicture(path: string, page: string): Promise<void> {
  try {
    await writeFile(path, page);
  } catch (cause) {
    throw new ChaosError('bad_arguments', `cannot write the visualization ${path}: ${messageOf(cause)}`, {
      cause,
    });
  }
}

function summarize(
  { verdict, reason, partitions, stats }: AnyResult,
  model: string,
  advice: readonly string[],
) {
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

function describe(summary: ReturnType<typeof summarize>): string {
  const { verdict, model, operations, anomalies, reason, advice = [], milliseconds } = summary;
  const why = reason === undefined ? '' : `: ${reason}`;
  return [
    `${verdict.toUpperCase()}${why} (${operations} operations, model "${model}", ${formatDuration(milliseconds)})`,
    ...anomalies.flatMap(({ sentence, operations: indices, minimal }) => [
      `  - ${sentence}`,
      `    ${minimal ? 'The smallest set' : 'A set'} of operations that contradict each other, by index: ${indices.join(', ')}`,
    ]),
    ...advice,
  ].join('\n');
}
