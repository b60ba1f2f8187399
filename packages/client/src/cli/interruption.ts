import type { CommandContext } from './context.ts';
import { EXIT } from './io.ts';

/** Does `work`, which goes on until the user ends it with Ctrl-C: then its signal is aborted, and that is no error. */
export async function untilInterrupted(
  context: CommandContext,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const interruption = new AbortController();
  const ignoreInterrupts = context.onInterrupt?.(() => {
    interruption.abort();
  });
  const command = context.signal();
  const signal = AbortSignal.any([interruption.signal, ...(command === undefined ? [] : [command])]);
  try {
    await work(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    ignoreInterrupts?.();
  }
  if (signal.aborted) context.exit(EXIT.interrupted);
}
