import { constants } from 'node:os';

import { keepAlive } from '../../util/keep-alive.ts';
import { isHandledByProgram } from '../environment/process/cleanup/process-end.ts';

/** Node.js itself listens for SIGWINCH when the output is a terminal. */
const SIGNALS = (Object.keys(constants.signals) as NodeJS.Signals[]).filter((name) => name !== 'SIGWINCH');

const tasks = new Set<() => void>();
let allowExit: (() => void) | undefined;

/**
 * Calls `task` when the program has nothing left to do, and listens for no signal. Node.js alone would exit in spite of such a
 * listener. Returns the function that cancels this.
 */
export function whenIdle(task: () => void): () => void {
  if (tasks.size === 0)
    process.on('beforeExit', runAll).on('newListener', updateSoon).on('removeListener', updateSoon);
  tasks.add(task);
  update();
  return () => {
    if (tasks.delete(task) && tasks.size === 0)
      process.off('removeListener', updateSoon).off('newListener', updateSoon).off('beforeExit', runAll);
    update();
  };
}

function runAll(): void {
  for (const task of tasks) task();
}

/** `newListener` is emitted before the listener is added. */
function updateSoon(): void {
  queueMicrotask(update);
}

function update(): void {
  allowExit?.();
  allowExit = tasks.size > 0 && SIGNALS.some(isHandledByProgram) ? keepAlive() : undefined;
}
