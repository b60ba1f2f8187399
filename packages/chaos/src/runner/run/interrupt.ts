import { ChaosError } from '../../errors.ts';

/** The signals that ask a process to end. */
export const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * A signal that repeats within this time counts as the same interrupt. A terminal signals the whole process group, and
 * npm forwards the signal too.
 */
const ECHO_MS = 1000;

/** An interruption that ends a run early. */
export interface Interrupt {
  /**
   * Aborted by the first signal. The run then stops, undoes every fault and keeps its history. The abort reason has the
   * signal's name as its `cause`.
   */
  readonly signal: AbortSignal;
  dispose(): void;
}

/**
 * Listens for the signals that ask a process to end. A further signal that arrives at least one second after the first
 * signal ends the process at once, with exit code 255. In that case only `endChildren` is awaited.
 */
export function listenForInterrupts(
  log: (text: string) => void,
  endChildren?: () => Promise<unknown>,
): Interrupt {
  const controller = new AbortController();
  let isEcho = true;
  const onSignal = (name: NodeJS.Signals): void => {
    if (controller.signal.aborted) {
      if (isEcho) return;
      log('Exiting immediately.');
      if (endChildren === undefined) return process.exit(255);
      isEcho = true;
      return void endChildren().finally(() => process.exit(255));
    }
    log(`${name}: repairing all faults and stopping. Repeat to exit immediately.`);
    // Use `setImmediate` so that signals which arrived during a stall still count as echoes. After a stall, timers run
    // before such signals are handled, and immediates run afterwards.
    setTimeout(() => setImmediate(() => (isEcho = false)), ECHO_MS).unref();
    controller.abort(new ChaosError('interrupted', 'the run was interrupted', { cause: name }));
  };
  for (const name of SIGNALS) process.on(name, onSignal);
  return {
    signal: controller.signal,
    dispose: () => {
      for (const name of SIGNALS) process.off(name, onSignal);
    },
  };
}
