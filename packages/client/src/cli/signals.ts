import { constants } from 'node:os';
import { isatty } from 'node:tty';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;

/** Calls `run` at every signal that would end this process, until the returned function is called. */
export function listenToSignals(run: (signal: NodeJS.Signals) => void): () => void {
  for (const signal of SIGNALS) process.on(signal, run);
  return () => {
    for (const signal of SIGNALS) process.off(signal, run);
  };
}

/** The exit code that shells give to a process that a signal ended. */
export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/**
 * Whether child processes have received the signal too. A terminal sends Ctrl-C and Ctrl-\ to the whole foreground
 * process group, so forwarding these signals would deliver them twice.
 */
export function reachesChildren(signal: NodeJS.Signals): boolean {
  return (signal === 'SIGINT' || signal === 'SIGQUIT') && [0, 1, 2].some((descriptor) => isatty(descriptor));
}
