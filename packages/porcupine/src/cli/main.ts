import { basename } from 'node:path';
import { checkAsync } from '../check.ts';
import { runCheckCommand } from '../check-command.ts';
import { ArgumentError, HistoryError, ModelError } from '../errors.ts';
import { printable } from '../history/event.ts';
import type { History } from '../history/history.ts';
import { checkParallel } from '../parallel/check-parallel.ts';
import { toJson, toText } from '../report.ts';
import type { CheckResult, Verdict } from '../result.ts';
import { runTransactionCommand } from '../transaction-command/transaction-command.ts';
import type { TransactionReport } from '../transaction-command/transaction-command.ts';
import { parseCommand, USAGE, UsageError } from './command.ts';
import type { CheckCommand } from './command.ts';
import { loadModel } from './load-model.ts';
import type { LoadedModel } from './load-model.ts';
import { holdsOtherData, PICTURE_START } from './output-file.ts';
import { ProgressLine } from './progress.ts';
import { readVersion } from './version.ts';

const EXIT_CODES: Readonly<Record<Verdict, number>> = { valid: 0, invalid: 1, unknown: 2 };
const EXIT_BAD_INPUT = 254;
const EXIT_CRASH = 255;

/** The command's access to files, the terminal and signals. */
export interface Io {
  /** Reads the bytes of a file, or of the standard input if the path is `-`. Throws once `signal` is aborted. */
  readonly read: (path: string) => AsyncIterable<Uint8Array>;
  readonly writeFile: (path: string, text: string) => Promise<void>;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** The width of the terminal that `err` writes to, or `undefined` if `err` does not write to a terminal. */
  readonly columns: number | undefined;
  /** Aborted when the user presses Ctrl-C. */
  readonly signal: AbortSignal;
  /** After this call, Ctrl-C ends the process immediately. */
  readonly releaseInterrupt: () => void;
}

/** Runs the command and returns its exit code. */
export async function main(args: readonly string[], io: Io): Promise<number> {
  try {
    const command = parseCommand(args);
    if (typeof command !== 'string') return await run(command, io);
    io.out(command === 'help' ? USAGE : `${readVersion()}\n`);
    return 0;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (error instanceof UsageError) {
      io.err(`porcupine: ${error.message}\nTry porcupine --help.\n`);
      return EXIT_BAD_INPUT;
    }
    io.err(
      `porcupine: ${error instanceof ModelError ? blameModel(error) : `internal error: ${stackOf(error)}`}\n`,
    );
    return EXIT_CRASH;
  }
}

function blameModel({ message, operation, cause }: ModelError): string {
  const where = operation === undefined ? [] : [`operation: ${JSON.stringify(operation)}`];
  return [message, ...where, ...(cause instanceof Error ? [stackOf(cause)] : [])].join('\n');
}

function stackOf(error: Error): string {
  return error.stack ?? error.message;
}

async function run(command: CheckCommand, io: Io): Promise<number> {
  const { file, transactions, format, encoding, nil, order, initial, html, timeLimit } = command;
  if (html !== undefined && holdsOtherData(html, PICTURE_START))
    throw new UsageError(
      `--html: ${html} exists and is not a picture of a history; choose another name, or delete it`,
    );
  const common = (name: string) => ({
    open: () => io.read(file),
    reading: {
      ...(format === undefined ? {} : { format }),
      ...(encoding === undefined ? {} : { encoding }),
      ...(nil === undefined ? {} : { nil }),
      ...(order === undefined ? {} : { order }),
    },
    readError: (cause: unknown) => readError(file, cause),
    picture:
      html === undefined
        ? undefined
        : {
            title: file === '-' ? name : basename(file),
            write: (page: string) => writePicture(html, page, io),
          },
    signal: io.signal,
    releaseInterrupt: io.releaseInterrupt,
    givenLimits: command.givenLimits,
  });
  if (transactions !== undefined)
    return printReport(await runTransactionCommand(transactions, common(command.model)), command, io);
  const loaded = await loadModel(command.model, initial);
  const { model } = loaded;
  const outcome = await runCheckCommand({
    ...common(model.name),
    model,
    initial,
    orders: command.orders,
    check: (history) => checkHistory(command, loaded, history, io),
    limitFlags: ['--time-limit', '--memory-limit', '--workers'],
    timeLimitMs: timeLimit === undefined ? undefined : timeLimit * 1_000,
  });
  if (outcome === undefined || 'text' in outcome) return printReport(outcome, command, io);
  const { result, advice } = outcome;
  if (command.json)
    io.out(print({ ...toJson(result, model, command.orders), ...(advice.length > 0 ? { advice } : {}) }));
  else io.out(`${toText(result, model)}${advice.map((line) => `${printable(line)}\n`).join('')}`);
  return EXIT_CODES[result.verdict];
}

function printReport(report: TransactionReport | undefined, { json }: CheckCommand, io: Io): number {
  if (report === undefined) io.err('porcupine: interrupted before the history was read\n');
  else io.out(json ? `${report.json}\n` : `${report.verdict}: ${report.text}\n`);
  return EXIT_CODES[report?.verdict ?? 'unknown'];
}

function print(data: unknown): string {
  return `${JSON.stringify(data, undefined, 2)}\n`;
}

function readError(file: string, cause: unknown): unknown {
  if (cause instanceof HistoryError || cause instanceof ArgumentError)
    return new UsageError(`${file}: ${cause.message}`, { cause });
  return isSystemError(cause) ? new UsageError(`cannot read ${file}: ${cause.message}`, { cause }) : cause;
}

async function writePicture(path: string, page: string, io: Io): Promise<void> {
  try {
    await io.writeFile(path, page);
  } catch (error) {
    if (isSystemError(error))
      throw new UsageError(`cannot write ${path}: ${error.message}`, { cause: error });
    throw error;
  }
}

/** An error of the operating system, such as ENOENT. */
function isSystemError(error: unknown): error is Error {
  return error instanceof Error && 'syscall' in error;
}

async function checkHistory(
  { workers, timeLimit, memoryLimit }: CheckCommand,
  { model, reference }: LoadedModel,
  { operations, failed }: History<unknown, unknown>,
  { err, columns, signal }: Io,
): Promise<CheckResult<unknown, unknown>> {
  const line = columns === undefined ? undefined : new ProgressLine(err, columns);
  const options = {
    failed,
    signal,
    ...(line === undefined ? {} : { onProgress: line.show.bind(line) }),
    ...(timeLimit === undefined ? {} : { timeLimit: timeLimit * 1_000 }),
    ...(memoryLimit === undefined ? {} : { memoryLimit: memoryLimit * 1024 * 1024 }),
  };
  try {
    return workers > 1
      ? await checkParallel(operations, reference, { ...options, workers })
      : await checkAsync(operations, model, options);
  } finally {
    line?.clear();
  }
}
