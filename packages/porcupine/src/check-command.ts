import { adviseOn } from './advice.ts';
import { readHistoryStream } from './history/history.ts';
import type { History, ReadOptions } from './history/history.ts';
import type { BuiltInModel } from './models/built-in.ts';
import { listAppend } from './models/list-append/model.ts';
import { expectSameKind, parseValue } from './models/register/starting-at.ts';
import { pictureTime } from './picture/encode.ts';
import { renderPicture } from './picture/render.ts';
import type { CheckResult } from './result.ts';
import { refuseFlagsOfLinearizability } from './transaction-command/choose-check.ts';
import { readLists } from './transaction-command/read-lists.ts';
import { readOrStop, reportFullHeap, reportIsolation } from './transaction-command/transaction-command.ts';
import type { CommandIo, TransactionReport } from './transaction-command/transaction-command.ts';

/** The parts that differ between the two `check` commands. */
interface CheckCommandOptions extends CommandIo {
  readonly reading: ReadOptions;
  /** The model, with the value of `initial` already applied. */
  readonly model: BuiltInModel;
  /** The text of `--initial`. */
  readonly initial: string | undefined;
  /** Whether `--orders` was given. */
  readonly orders?: boolean;
  readonly check: (history: History<unknown, unknown>) => Promise<CheckResult<unknown, unknown>>;
  /** The flags of this command that raise a limit; the advice names them. */
  readonly limitFlags: readonly string[];
  /** The time limit of `check`. Drawing the picture gets whatever time is left. */
  readonly timeLimitMs: number | undefined;
}

/**
 * The implementation of `porcupine check` and `seaworthy-chaos check`. It reads a history, checks it, draws it and
 * gives advice. Each program parses its own flags and prints in its own format. Resolves with undefined if it is
 * interrupted while reading.
 *
 * A `list-append` history that holds transactions is checked for strict serializability, which is the same as
 * linearizability for single operations.
 *
 * @internal
 */
export async function runCheckCommand(
  options: CheckCommandOptions,
): Promise<
  | { readonly result: CheckResult<unknown, unknown>; readonly advice: readonly string[] }
  | TransactionReport
  | undefined
> {
  const { model, reading, initial, timeLimitMs, picture } = options;
  const history = await readOrStop(options, async (chunks) => {
    const read = await (model === listAppend
      ? readLists(chunks, reading)
      : readHistoryStream(chunks, model, reading));
    if ('table' in read) refuseFlagsOfLinearizability({ ...reading, orders: options.orders });
    else if (initial !== undefined) expectSameKind(parseValue(initial), read.operations);
    return read;
  }).catch(reportFullHeap);
  if (history === undefined || 'verdict' in history) return history;
  if ('table' in history) return reportIsolation(history, 'strict-serializable', options);
  const result = await options.check(history);
  if (picture !== undefined) {
    const { time } = history;
    const { title } = picture;
    await picture.write(
      renderPicture(history, result, {
        model,
        ...(title === undefined ? {} : { title }),
        ...(time === undefined ? {} : { time }),
        ...(timeLimitMs === undefined ? {} : { timeLimit: pictureTime(timeLimitMs, result) }),
      }),
    );
  }
  const advice = adviseOn(result, history, model, {
    knowsNil: reading.nil !== undefined,
    knowsInitial: initial !== undefined,
    options: options.limitFlags,
  });
  return { result, advice };
}
