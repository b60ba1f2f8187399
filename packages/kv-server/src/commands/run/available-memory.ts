import { totalmem } from 'node:os';

/** The memory that this process may use, in bytes: the limit of its container or service, or else all of the machine. */
export function availableMemory(): number {
  // Without a limit, Node.js answers 0, undefined, or more than any machine has.
  return Math.min(process.constrainedMemory() || Infinity, totalmem());
}
