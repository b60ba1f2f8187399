import { writeFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';

/** Real clients would run on other computers, so the servers and the baseline client get the CPU first. */
export function yieldToOthers(): void {
  const { PRIORITY_BELOW_NORMAL } = constants.priority;
  // Under `nice` the priority may be lower already, and only root may raise it.
  if (getPriority() < PRIORITY_BELOW_NORMAL) setPriority(PRIORITY_BELOW_NORMAL);
  try {
    // With autogroup scheduling, Linux shares the CPU among sessions; then the session's priority counts.
    writeFileSync('/proc/self/autogroup', String(PRIORITY_BELOW_NORMAL));
  } catch {
    // No autogroups, or not Linux.
  }
}
