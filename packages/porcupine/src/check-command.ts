import { adviseOn, requireSuccess } from './advice.ts';
import { readHistoryStream } from './history/bytes.ts';
import type { History, ReadOptions } from './history/history.ts';
import type { BuiltInModel } from './models/built-in.ts';
import { expectSameKind, parseValue } from './models/register/starting-at.ts';
import { pictureTime } from './picture/encode.ts';
import { renderPicture } from './picture/render.ts';
import type { CheckResult } from './result.ts';

/** What differs between the two `check` commands. */
interface CheckCommandOptions {
  /** Opens the history. Reading it must throw once `signal` is aborted. */
  readonly open: () => AsyncIterable<Uint8Array>;
  readonly reading: ReadOptions;
  /** Gives the error to throw where the history cannot be read. */
  readonly readError: (cause: unknown) => unknown;
  /** Starts at `initial` already. */
  readonly model: BuiltInModel;
  /** The text of `--initial`. */
  readonly initial: string | undefined;
  readonly check: (history: History<unknown, unknown>) => Promise<CheckResult<unknown, unknown>>;
  /** The flags of this command that raise a limit; the advice names them. */
  readonly limitFlags: readonly string[];
  /** The limit of `check`; the picture gets what is left of it. */
  readonly timeLimitMs: number | undefined;
  /** Missing where no picture is wanted. */
  readonly picture: { readonly title?: string; readonly write: (html: string) => Promise<void> } | undefined;
  readonly signal: AbortSignal;
}

/**
 * The command behind `porcupine check` and `seaworthy-chaos check`: reads a history, checks it, draws it and gives advice. Each
 * program parses its own flags and prints in its own format. Resolves with undefined if it is interrupted while it reads.
 *
 * @internal
 */
export async function runCheckCommand(
  options: CheckCommandOptions,
): Promise<
  { readonly result: CheckResult<unknown, unknown>; readonly advice: readonly string[] } | undefined
> {
  const { model, reading, initial, timeLimitMs, picture } = options;
  let history: History<unknown, unknown>;
  try {
    history = await readHistoryStream(options.open(), model, reading);
    if (initial !== undefined) expectSameKind(parseValue(initial), history.operations);
  } catch (cause) {
    if (options.signal.aborted) return undefined;
    throw options.readError(cause);
  }
  const result = requireSuccess(await options.check(history));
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
