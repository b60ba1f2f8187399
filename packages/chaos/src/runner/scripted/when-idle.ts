import { constants } from 'node:os';

import { keepAlive } from '../../util/keep-alive.ts';
import { warn } from '../../util/unknown-names.ts';
import { isHandledByProgram } from '../environment/process/cleanup/process-end.ts';

/** Node.js itself listens for SIGWINCH when the output is a terminal. */
const SIGNALS = (Object.keys(constants.signals) as NodeJS.Signals[]).filter((name) => name !== 'SIGWINCH');

const tasks = new Set<() => void>();
let allowExit: (() => void) | undefined;
let hasExplained = false;

/**
 * Calls `task` when the program has nothing left to do. If the program listens for a signal, it may be waiting for that
 * signal, so it is kept alive instead, although Node.js would normally exit. Returns a function that cancels the task.
 */
export function whenIdle(task: () => void): () => void {
  if (tasks.size === 0) process.on('beforeExit', onIdle).on('removeListener', releaseUnlessAwaited);
  tasks.add(task);
  return () => {
    if (tasks.delete(task) && tasks.size === 0)
      process.off('removeListener', releaseUnlessAwaited).off('beforeExit', onIdle);
    releaseUnlessAwaited();
  };
}

function onIdle(): void {
  const [signal] = awaitedSignals();
  if (signal === undefined) return [...tasks].forEach((task) => task());
  allowExit ??= keepAlive();
  if (hasExplained) return;
  hasExplained = true;
  warn(
    `the process stays alive, because a system is running and the program listens for ${signal}; call stop() or send that signal to end it`,
  );
}

function releaseUnlessAwaited(): void {
  if (allowExit === undefined || (tasks.size > 0 && awaitedSignals().length > 0)) return;
  allowExit();
  allowExit = undefined;
}

/** In a test, a signal listener belongs to the code under test, and nobody will send its signal. */
function awaitedSignals(): NodeJS.Signals[] {
  return runsNodeTest() ? [] : SIGNALS.filter(isHandledByProgram);
}

/**
 * Whether this process runs Node's test runner. A test file that was run directly can be detected only through Node's
 * list of its loaded modules. The variable `NODE_TEST_CONTEXT` is only a fallback, because a script that a test has
 * started inherits it.
 */
function runsNodeTest(): boolean {
  const loaded = Reflect.get(process, 'moduleLoadList') as readonly string[] | undefined;
  return loaded?.includes('NativeModule internal/test_runner/harness') ?? 'NODE_TEST_CONTEXT' in process.env;
}
