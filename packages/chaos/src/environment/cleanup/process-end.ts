const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const tasks = new Set<() => void>();

/**
 * Calls `cleanUp` if this process ends first, be it by a signal that nobody else listens to: nodes of a cluster must not outlive the
 * program that started them. Returns how to call that off.
 */
export function atProcessEnd(cleanUp: () => void): () => void {
  if (tasks.size === 0) listen();
  tasks.add(cleanUp);
  return () => {
    if (tasks.delete(cleanUp) && tasks.size === 0) ignore();
  };
}

function runAll(): void {
  for (const task of tasks) task();
}

function onSignal(signal: NodeJS.Signals): void {
  // Whoever else listens says what becomes of this process.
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
