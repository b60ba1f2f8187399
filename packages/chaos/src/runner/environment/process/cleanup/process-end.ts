const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const tasks = new Set<() => void>();

/**
 * Calls `cleanUp` when this process exits, also on a signal without another listener: nodes must not outlive
 * the program that started them. Returns the function that cancels this.
 */
export function atProcessEnd(cleanUp: () => void): () => void {
  if (tasks.size === 0) listen();
  tasks.add(cleanUp);
  return () => {
    if (tasks.delete(cleanUp) && tasks.size === 0) ignore();
  };
}

/** Whether the program has a listener of its own for `signal`. */
export function isHandledByProgram(signal: NodeJS.Signals): boolean {
  return process.listeners(signal).some((listener) => listener !== onSignal);
}

function runAll(): void {
  for (const task of tasks) task();
}

function onSignal(signal: NodeJS.Signals): void {
  // Another listener decides whether the process exits.
  if (process.listenerCount(signal) > 1) return;
  runAll();
  ignore();
  process.kill(process.pid, signal);
}

function listen(): void {
  process.on('exit', runAll);
  for (const signal of SIGNALS) process.on(signal, onSignal);
}

function ignore(): void {
  process.off('exit', runAll);
  for (const signal of SIGNALS) process.off(signal, onSignal);
}
