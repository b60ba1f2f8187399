import { constants } from 'node:os';

import type { NodeExit } from '../../environment.ts';
import { describeExit } from './exit-reporter.ts';

/** A program gets these signals from its own mistakes. Any other end is a valid way to obey a request to stop. */
const FATAL = ['SIGABRT', 'SIGSEGV', 'SIGBUS', 'SIGILL', 'SIGFPE', 'SIGTRAP'] as const;

/** Whether the exit is a crash even during a graceful stop. Shells and containers report a signal as 128 plus its number. */
export function isFatal({ exitCode, signal }: Pick<NodeExit, 'exitCode' | 'signal'>): boolean {
  return FATAL.some((name) => signal === name || exitCode === 128 + constants.signals[name]);
}

export function crashInShutdown(exit: Omit<NodeExit, 'description'>): NodeExit {
  return { ...exit, description: `${describeExit(exit)} while it shut down` };
}
