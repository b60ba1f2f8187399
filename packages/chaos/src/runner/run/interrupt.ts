import { ChaosError } from '../../errors.ts';

/** The signals that ask a process to end. */
export const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** A terminal signals the whole process group, and npm forwards the signal too. */
const ECHO_MS = 1000;

/** What ends a run ahead of time. */
export interface Interrupt {
  /** Aborted by the first signal: the run then stops, undoes every fault and keeps its history. Its reason has the signal's name as `cause`. */
  readonly signal: AbortSignal;
  dispose(): void;
}

/**
 * Listens to the signals that ask a process to end. One that comes a second after the first ends it at once, with exit code 255.
 * Only `endChildren` is awaited then.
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
    // After a stall, timers run before the signals that came meanwhile, and immediates after them.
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
