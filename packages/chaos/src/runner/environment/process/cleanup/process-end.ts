const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const tasks = new Set<() => void>();

/**
 * Calls `cleanUp` when this process exits, including on a signal that has no other listener. Nodes must not outlive the
 * program that started them. Returns a function that cancels the call.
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
  const { reportOnSignal, signal: reportSignal } = process.report;
  const ofNode = reportOnSignal && signal === reportSignal ? 1 : 0;
  const listeners = process.listeners(signal).filter((listener) => listener !== onSignal);
  return listeners.length > ofNode + (signal === 'SIGUSR1' ? 0 : signalExitListeners());
}

/**
 * Many packages load `signal-exit`, which listens for all fatal signals and, like this file, leaves the decision to any other
 * listener. Its versions 3 and 4 publish how many listeners they have.
 */
function signalExitListeners(): number {
  const emitters = [
    Reflect.get(process, '__signal_exit_emitter__'),
    Reflect.get(globalThis, Symbol.for('signal-exit emitter')),
  ] as ({ readonly count?: number } | undefined)[];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}

function runAll(): void {
  for (const task of tasks) task();
}

function onSignal(signal: NodeJS.Signals): void {
  // Another listener decides whether the process exits.
  if (isHandledByProgram(signal)) return;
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
