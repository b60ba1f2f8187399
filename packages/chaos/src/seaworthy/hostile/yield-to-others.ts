import { writeFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';

/**
 * Lowers the priority of this process. Real clients would run on other computers, so the servers and the baseline
 * client should get the CPU first.
 */
export function yieldToOthers(): void {
  const { PRIORITY_BELOW_NORMAL } = constants.priority;
  // Under `nice` the priority may be lower already, and only root may raise it.
  if (getPriority() < PRIORITY_BELOW_NORMAL) setPriority(PRIORITY_BELOW_NORMAL);
  try {
    // With autogroup scheduling, Linux divides the CPU among sessions, so the priority of the session must be lowered
    // too.
    writeFileSync('/proc/self/autogroup', String(PRIORITY_BELOW_NORMAL));
  } catch {
    // No autogroups, or not Linux.
  }
}
