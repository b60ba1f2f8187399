import type { CommandContext } from './context.ts';
import { EXIT } from './io.ts';

export interface Interruption {
  /** Aborted by Ctrl-C, or when the REPL cancels the command. */
  readonly signal: AbortSignal;
  /** Restores the default behaviour of Ctrl-C. */
  readonly stop: () => void;
}

export function listenForInterrupt(context: CommandContext): Interruption {
  const interruption = new AbortController();
  const stop = context.onInterrupt?.(() => interruption.abort());
  const command = context.signal();
  const signal = AbortSignal.any([interruption.signal, ...(command === undefined ? [] : [command])]);
  return { signal, stop: () => stop?.() };
}

/** Runs `work` until the user presses Ctrl-C, which aborts its signal and sets exit code 130 without an error message. */
export async function untilInterrupted(
  context: CommandContext,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { signal, stop } = listenForInterrupt(context);
  try {
    await work(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    stop();
  }
  if (signal.aborted) context.exit(EXIT.interrupted);
}
